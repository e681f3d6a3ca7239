package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/**
 * Decides when to return to the {@code readFrom} node after reads have failed over.
 *
 * <p>The node is retried after 2 attempt timeouts, doubling up to 32. Reads move back only after a
 * probe connection completes its handshake, so a node that is still down delays no read. Owned by
 * the client loop.
 */
final class PreferredReadNode {
  /** The first retry delay, in attempt timeouts. It doubles until the node serves a read again. */
  private static final int INITIAL_RETRY_TIMEOUTS = 2;

  private static final int MAX_DOUBLINGS = 4;

  final String address;

  private final long attemptTimeoutNanos;
  private int doublings;
  private @Nullable Long retryAtNanos;
  private @Nullable NodeConnection probe;

  PreferredReadNode(String address, long attemptTimeoutNanos) {
    this.address = address;
    this.attemptTimeoutNanos = attemptTimeoutNanos;
  }

  /** Whether a probe connection should be opened now. Called while reads go to another node. */
  boolean isDue(long now) {
    if (probe != null) {
      return false;
    }
    if (retryAtNanos == null) {
      retryAtNanos = now + ((INITIAL_RETRY_TIMEOUTS * attemptTimeoutNanos) << doublings);
      doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
    }
    return retryAtNanos - now <= 0;
  }

  void startProbe(NodeConnection link) {
    probe = link;
    retryAtNanos = null;
  }

  @Nullable NodeConnection probe() {
    return probe;
  }

  /**
   * Ends the probe and returns true if this connection, whose handshake completed, is the probe.
   */
  boolean completeProbe(NodeConnection link) {
    boolean isProbe = link == probe;
    if (isProbe) {
      probe = null;
    }
    return isProbe;
  }

  /** Resets the retry delay after the node has served a read. */
  void served() {
    doublings = 0;
    retryAtNanos = null;
  }

  /**
   * Returns nanoseconds until the probe times out, or {@code Long.MAX_VALUE} if there is no probe.
   */
  long untilNextNanos(long now) {
    return probe == null ? Long.MAX_VALUE : probe.silentSinceNanos + attemptTimeoutNanos - now;
  }

  void closeProbe() {
    NodeConnection link = probe;
    probe = null;
    if (link != null) {
      link.close();
    }
  }
}
