package io.bowline.raft.core;

/// Delay-based congestion control for the bytes in flight to one follower (protocol.md rule 35).
/// Heartbeats share the network link with entries but do not wait for the follower's disk, so their
/// round-trip time measures queueing on the link.
///
/// A fixed window of 16 MiB would delay each heartbeat by 13 s on a 10 Mbit/s link, and a follower
/// that was catching up would start an election.
final class SendWindow {
  /// The smallest window. A link is expected to carry this much in an election timeout.
  static final long MIN_BYTES = 64 << 10;

  /// A delay that keeps the window from growing for this many election timeouts is re-examined.
  private static final int REMEASURE_AFTER_TIMEOUTS = 5;

  private static final long NOT_DELAYED = Long.MAX_VALUE;

  private long bytes = MIN_BYTES;

  /// The shortest round trip since it was last measured anew, taken as that of an idle link.
  private long minRoundTripNanos = Long.MAX_VALUE;

  /// The estimated queueing delay on the network: the latest heartbeat round-trip time minus the
  /// shortest one observed.
  private long queueDelayNanos;

  private long halvedAt = Long.MIN_VALUE;

  /// The time since which every round trip has been too long for the window to grow.
  private long delayedSince = NOT_DELAYED;

  /// Whether the window is closed until a heartbeat has crossed the link with nothing in flight.
  private boolean isDraining;

  long bytes() {
    return isDraining ? 0 : bytes;
  }

  /// Returns the round-trip time of the idle link, or 0 before the first heartbeat reply.
  long roundTripNanos() {
    return minRoundTripNanos == Long.MAX_VALUE ? 0 : minRoundTripNanos;
  }

  /// Returns the byte limit for the next message. It is at most half the window, so that the link
  /// stays busy while an acknowledgement returns.
  long nextBatchLimit(long inflight) {
    return Math.min(bytes / 2, bytes - inflight);
  }

  private static long maxQueueDelay(CoreConfig config) {
    return Math.min(config.heartbeatNanos(), config.electionTimeoutNanos() / 10);
  }

  private boolean isUncongested(CoreConfig config) {
    return queueDelayNanos <= maxQueueDelay(config) / 2;
  }

  /// Records a heartbeat's round-trip time, and halves the limit on bytes in flight if the time
  /// indicates congestion. A heartbeat sent before the last halving does not halve it again,
  /// because its delay reflects the old limit.
  ///
  /// A lasting delay is either a queue or a longer route. To tell which, the window closes until
  /// the link is idle, and the next round trip replaces the shortest one, as in TCP BBR.
  ///
  /// @param wasIdle whether no entries were in flight during the round trip
  void onRoundTrip(long sentAt, long now, boolean wasIdle, CoreConfig config) {
    long timeout = config.electionTimeoutNanos();
    isDraining = delayedSince <= now - REMEASURE_AFTER_TIMEOUTS * timeout;
    if (isDraining && wasIdle) {
      // The queue may be that of other groups. Without a ceiling, they could take turns to mistake
      // it for the route and lengthen it, until heartbeats time out.
      minRoundTripNanos = Math.max(minRoundTripNanos, timeout / 3);
      delayedSince = NOT_DELAYED;
    }
    minRoundTripNanos = Math.min(minRoundTripNanos, now - sentAt);
    queueDelayNanos = now - sentAt - minRoundTripNanos;
    delayedSince = isUncongested(config) ? NOT_DELAYED : Math.min(delayedSince, now);
    isDraining &= !wasIdle && !isUncongested(config);
    if (queueDelayNanos > maxQueueDelay(config) && sentAt > halvedAt) {
      bytes = Math.max(MIN_BYTES, bytes / 2);
      halvedAt = now;
    }
  }

  /// Grows the window by the acknowledged bytes, which doubles it per round trip, as long as it is
  /// at least half used and the link is not congested. It does not grow while a heartbeat is
  /// overdue, not even the first: entries may flow before the connection for heartbeats is open.
  ///
  /// @param silentFor nanoseconds since the latest acknowledged heartbeat was sent
  void onAcknowledged(long inflight, long ackedBytes, long silentFor, CoreConfig config) {
    boolean isOverdue =
        silentFor - config.heartbeatNanos() - maxQueueDelay(config) > roundTripNanos();
    if (2 * inflight >= bytes && isUncongested(config) && !isOverdue) {
      bytes += Math.min(ackedBytes, bytes);
    }
  }
}
