package io.bowline.raft.testkit.cluster;

/** The kinds of an operator's wish; of whom, he decides when he reads the membership. */
public enum MembershipChangeKind {
  ADD,
  ADD_LEARNER,
  PROMOTE,
  DEMOTE,
  REMOVE,
  REMOVE_LEARNER,
  REPLACE,
  /** A member whose disk is lost comes back under its id; one is emptied if none is lost. */
  REPLACE_SAME_ID,
  MOVE,
  DESCRIBE,
  /** Other bounds of sessions, mostly tighter ones. */
  SET,
  /** Two or three of the others, of different nodes, as one change. */
  SEVERAL,
  /** A directory that was removed is to be added as it is. */
  ADD_REMOVED,
  /** Anything of anybody, whether it can be or not. */
  NONSENSE;

  /** Whether a group in which nothing is wrong does it. */
  boolean isSensible() {
    return this != ADD_REMOVED && this != NONSENSE;
  }
}
