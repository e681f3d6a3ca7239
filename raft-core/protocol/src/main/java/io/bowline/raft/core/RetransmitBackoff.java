package io.bowline.raft.core;

/// Exponential backoff for retransmissions. It limits the traffic to a follower that answers
/// heartbeats but accepts no data, for example because its disk is full or stalled.
final class RetransmitBackoff {
  private static final int MAX_DOUBLINGS = 3;

  /// The number of consecutive timeouts.
  private int timeouts;

  boolean hasExpired(long waited, long baseTimeout) {
    return waited >= baseTimeout << Math.min(timeouts, MAX_DOUBLINGS);
  }

  void onTimeout() {
    timeouts++;
  }

  /// Resets the backoff after the follower accepts data or reconnects.
  void reset() {
    timeouts = 0;
  }
}
