package io.bowline.raft.core;

/**
 * How long an answer is waited for before what was sent counts as lost. A peer that hears its
 * leader and takes nothing, for its disk is full or stuck, gets the same again after growing
 * pauses.
 */
final class RetransmitBackoff {
  private static final int MOST_DOUBLINGS = 3;

  /** How often in a row it was lost. */
  private int losses;

  boolean isOver(long waited, long first) {
    return waited >= first << Math.min(losses, MOST_DOUBLINGS);
  }

  void lost() {
    losses++;
  }

  /** The peer has taken something, or is connected anew. */
  void begin() {
    losses = 0;
  }
}
