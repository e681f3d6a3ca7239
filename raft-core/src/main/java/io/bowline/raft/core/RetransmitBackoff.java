package io.bowline.raft.core;

/**
 * Exponential backoff for retransmissions. It limits the traffic to a follower that answers
 * heartbeats but accepts no data, for example because its disk is full or stalled.
 */
final class RetransmitBackoff {
  private static final int MOST_DOUBLINGS = 3;

  /** The number of consecutive timeouts. */
  private int losses;

  boolean isOver(long waited, long first) {
    return waited >= first << Math.min(losses, MOST_DOUBLINGS);
  }

  void lost() {
    losses++;
  }

  /** Resets the backoff after the follower accepts data or reconnects. */
  void begin() {
    losses = 0;
  }
}
