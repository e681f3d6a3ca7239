package io.bowline.raft.core;

/**
 * Delay-based congestion control for the bytes in flight to one follower (protocol 35). Heartbeats
 * share the network link with entries but do not wait for the follower's disk, so their round-trip
 * time measures queueing on the link.
 *
 * <p>A fixed window of 16 MiB would delay each heartbeat by 13 s on a 10 Mbit/s link, and a
 * follower that was catching up would start an election.
 */
final class SendWindow {
  private static final long LEAST_BYTES = 64 << 10;

  private long bytes = LEAST_BYTES;

  /** The shortest round trip observed, in nanoseconds, taken as that of an idle link. */
  private long fastest = Long.MAX_VALUE;

  /** How much longer than the shortest round trip the latest one took. */
  private long queued;

  private long halvedAt = Long.MIN_VALUE;

  long bytes() {
    return bytes;
  }

  /**
   * Returns the byte limit for the next message. It is at most half the window, so that the link
   * stays busy while an acknowledgement returns.
   */
  long room(long inflight) {
    return Math.min(bytes / 2, bytes - inflight);
  }

  private static long tolerated(CoreConfig config) {
    return Math.min(config.heartbeatNanos(), config.electionTimeoutNanos() / 10);
  }

  /**
   * Records a heartbeat's round trip, and halves the window if the delay is too high. A heartbeat
   * sent before the last halving cannot cause another.
   */
  void roundTrip(long sentAt, long now, CoreConfig config) {
    fastest = Math.min(fastest, now - sentAt);
    queued = now - sentAt - fastest;
    if (queued > tolerated(config) && sentAt > halvedAt) {
      bytes = Math.max(LEAST_BYTES, bytes / 2);
      halvedAt = now;
    }
  }

  /**
   * Grows the window by the acknowledged bytes, which doubles it per round trip, as long as it is
   * at least half used and the link is not congested.
   *
   * @param silentFor nanoseconds since the latest acknowledged heartbeat was sent
   */
  void answered(long inflight, long answered, long silentFor, CoreConfig config) {
    boolean isOverdue = silentFor - config.heartbeatNanos() - tolerated(config) > fastest;
    if (2 * inflight >= bytes && queued <= tolerated(config) / 2 && !isOverdue) {
      bytes += Math.min(answered, bytes);
    }
  }
}
