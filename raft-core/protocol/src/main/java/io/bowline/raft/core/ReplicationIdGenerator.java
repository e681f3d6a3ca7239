package io.bowline.raft.core;

/// Issues the IDs with which a leader tags its messages to a follower. The leader takes a new ID
/// after each election or reconnection. IDs grow within a term, and recur only after a billion
/// others, so a late reply is never mistaken for a current one.
final class ReplicationIdGenerator {
  private static final int RESTART_FROM = 1 << 30;

  /// Leaves enough IDs for the reconnections until the leader's next timer.
  private static final int STEP_DOWN_FROM = Integer.MAX_VALUE - (1 << 20);

  private int last;

  /// Starts again from 1 if half of the range is used. Followers compare IDs within a term only.
  void onElected() {
    if (last >= RESTART_FROM) {
      last = 0;
    }
  }

  /// Returns whether the leader must step down, because only a new term provides more IDs.
  boolean isExhausted() {
    return last >= STEP_DOWN_FROM;
  }

  /// Returns an ID that is higher than all earlier ones of this term.
  int next() {
    return ++last;
  }
}
