package io.bowline.raft.systemtests.disaster;

/// How many writes a recovered group has, from best to worst. Each allows the losses above it.
enum Verdict {
  /// Every write that intact bytes hold, if all files of all hosts are joined.
  ALL,

  /// What the runbook promises: one state, and one log up to its first damaged entry.
  PROMISED,

  /// Less, because a log is damaged before its own snapshot, and so may have been overwritten.
  BEFORE_SNAPSHOT,

  /// Less, because a log has a gap at or before the state that it would continue.
  GAP,

  /// Less by the uncommitted entries before a lost block header (durability.md rule D-g).
  EDGE,

  /// Less, for any other reason, such as a change of term across a lost block.
  SHORT;

  boolean keepsPromise() {
    return this == ALL || this == PROMISED;
  }
}
