package io.bowline.raft.core;

/**
 * Issues the IDs with which a leader tags its messages to a follower. The leader takes a new ID
 * after each election or reconnection. IDs are not reused across terms, so a late reply is never
 * mistaken for a current one.
 */
final class ReplicationIdGenerator {
  private int last;

  /** Returns an ID that this core has not used before. */
  int next() {
    return ++last;
  }
}
