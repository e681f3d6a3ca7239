package io.bowline.raft.core;

/**
 * How many bytes may be on their way to one peer: what its line needs, and no more (protocol 35).
 * Heartbeats share the line, so the time that they take tells how long its queue is; the peer's
 * disk has no part in that time.
 *
 * <p>Without it: 16 MiB stand in the queue of a line of 10 Mbit/s. Each heartbeat waits behind them
 * for 13 s, and the follower that was catching up campaigns.
 */
final class SendWindow {
  private static final long LEAST_BYTES = 64 << 10;

  private long bytes = LEAST_BYTES;

  /** The shortest round trip: that of an empty line. */
  private long fastest = Long.MAX_VALUE;

  /** How much longer the newest one took. */
  private long queued;

  private long halvedAt = Long.MIN_VALUE;

  long bytes() {
    return bytes;
  }

  /** For the next message; one that took all would leave the line idle until it is answered. */
  long room(long inflight) {
    return Math.min(bytes / 2, bytes - inflight);
  }

  private static long tolerated(CoreConfig config) {
    return Math.min(config.heartbeatNanos(), config.electionTimeoutNanos() / 10);
  }

  /** A heartbeat is answered. One that was sent before the last halving says nothing of that. */
  void roundTrip(long sentAt, long now, CoreConfig config) {
    fastest = Math.min(fastest, now - sentAt);
    queued = now - sentAt - fastest;
    if (queued > tolerated(config) && sentAt > halvedAt) {
      bytes = Math.max(LEAST_BYTES, bytes / 2);
      halvedAt = now;
    }
  }

  /**
   * Of so many bytes on their way so many are answered: it doubles with each round trip in which it
   * is used, while the line has no queue.
   *
   * @param silentFor since the newest heartbeat that the peer has answered was sent
   */
  void answered(long inflight, long answered, long silentFor, CoreConfig config) {
    boolean isOverdue = silentFor - config.heartbeatNanos() - tolerated(config) > fastest;
    if (2 * inflight >= bytes && queued <= tolerated(config) / 2 && !isOverdue) {
      bytes += Math.min(answered, bytes);
    }
  }
}
