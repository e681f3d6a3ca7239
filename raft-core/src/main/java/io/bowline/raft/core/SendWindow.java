package io.bowline.raft.core;

/**
 * Delay-based congestion control for the bytes in flight to one follower (protocol.md rule 35).
 * Heartbeats share the network link with entries but do not wait for the follower's disk, so their
 * round-trip time measures queueing on the link.
 *
 * <p>A fixed window of 16 MiB would delay each heartbeat by 13 s on a 10 Mbit/s link, and a
 * follower that was catching up would start an election.
 */
final class SendWindow {
  private static final long MIN_BYTES = 64 << 10;

  private long bytes = MIN_BYTES;

  /** The shortest round trip observed, in nanoseconds, taken as that of an idle link. */
  private long minRoundTripNanos = Long.MAX_VALUE;

  /**
   * The estimated queueing delay on the network: the latest heartbeat round-trip time minus the
   * shortest one observed.
   */
  private long queueDelayNanos;

  private long halvedAt = Long.MIN_VALUE;

  long bytes() {
    return bytes;
  }

  /**
   * Returns the byte limit for the next message. It is at most half the window, so that the link
   * stays busy while an acknowledgement returns.
   */
  long nextBatchLimit(long inflight) {
    return Math.min(bytes / 2, bytes - inflight);
  }

  private static long maxQueueDelay(CoreConfig config) {
    return Math.min(config.heartbeatNanos(), config.electionTimeoutNanos() / 10);
  }

  /**
   * Records a heartbeat's round-trip time, and halves the limit on bytes in flight if the time
   * indicates congestion. A heartbeat sent before the last halving does not halve it again, because
   * its delay reflects the old limit.
   */
  void onRoundTrip(long sentAt, long now, CoreConfig config) {
    minRoundTripNanos = Math.min(minRoundTripNanos, now - sentAt);
    queueDelayNanos = now - sentAt - minRoundTripNanos;
    if (queueDelayNanos > maxQueueDelay(config) && sentAt > halvedAt) {
      bytes = Math.max(MIN_BYTES, bytes / 2);
      halvedAt = now;
    }
  }

  /**
   * Grows the window by the acknowledged bytes, which doubles it per round trip, as long as it is
   * at least half used and the link is not congested.
   *
   * @param silentFor nanoseconds since the latest acknowledged heartbeat was sent
   */
  void onAcknowledged(long inflight, long ackedBytes, long silentFor, CoreConfig config) {
    boolean isOverdue =
        silentFor - config.heartbeatNanos() - maxQueueDelay(config) > minRoundTripNanos;
    if (2 * inflight >= bytes && queueDelayNanos <= maxQueueDelay(config) / 2 && !isOverdue) {
      bytes += Math.min(ackedBytes, bytes);
    }
  }
}
