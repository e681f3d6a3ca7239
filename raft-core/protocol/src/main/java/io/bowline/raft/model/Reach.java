package io.bowline.raft.model;

/// Selects which voters must have applied a log index before a watch, a call that waits for that
/// index, completes. The voters are those of the membership in effect when the watch starts.
public enum Reach {
  /// A majority of the voters; in a joint configuration, a majority of each voter set.
  MAJORITY,
  /// All voters. Learners are ignored.
  ALL_VOTERS
}
