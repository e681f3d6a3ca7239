package io.bowline.raft.model;

/** On which voters an index must be applied to end a watch; of the membership at its call. */
public enum Reach {
  /** On a majority; on both of a joint configuration. */
  MAJORITY,
  /** On each one; learners are not waited for. */
  ALL_VOTERS
}
