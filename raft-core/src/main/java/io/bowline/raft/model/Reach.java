package io.bowline.raft.model;

/**
 * Which voters must apply an index before a watch completes. A watch uses the membership in effect
 * when it starts.
 */
public enum Reach {
  /** A majority of the voters; in a joint configuration, a majority of each voter set. */
  MAJORITY,
  /** All voters. Learners are ignored. */
  ALL_VOTERS
}
