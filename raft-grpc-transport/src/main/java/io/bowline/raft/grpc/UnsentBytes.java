package io.bowline.raft.grpc;

/**
 * Counts in a connection's {@link Holdings} what one stream has not sent yet, in its outbox and in
 * gRPC's buffer. Safe from any thread.
 */
final class UnsentBytes {
  /** Less is not counted, so that the usual answer costs no shared counter. */
  private static final int SMALL = 4 << 10;

  private final Holdings holdings;
  private long inBuffer;
  private long counted;
  private boolean ended;

  UnsentBytes(Holdings holdings) {
    this.holdings = holdings;
  }

  /** gRPC has taken a message; so much waits behind it. */
  synchronized void transmitted(long bytes, long queued) {
    inBuffer = bytes;
    queued(queued);
  }

  /** gRPC's buffer is empty. */
  synchronized void sent(long queued) {
    if (counted != 0) {
      holdings.moved();
    }
    transmitted(0, queued);
  }

  synchronized void queued(long bytes) {
    long now = ended || bytes + inBuffer < SMALL ? 0 : bytes + inBuffer;
    if (now != counted) {
      holdings.unsent(now - counted);
      counted = now;
    }
  }

  synchronized void end() {
    ended = true;
    queued(0);
  }
}
