package io.bowline.raft.core;

/// Determines the index that a replica must apply after startup before it reports that it serves:
/// the group's commit index at that time. The local commit index is only a lower bound, because it
/// never exceeds the local log.
final class StartupCatchUpTracker {
  private final CoreState state;
  private long target = Long.MAX_VALUE;
  private long leaderCommit;
  private boolean sawUncappedCommit;
  private boolean isFinal;

  StartupCatchUpTracker(CoreState state) {
    this.state = state;
  }

  /// Returns the index to apply, or `Long.MAX_VALUE` while it is unknown.
  long target() {
    return target;
  }

  /// Records a leader's commit index, after the local one has been updated from it.
  ///
  /// @param isCapped whether it came in a heartbeat, which caps it at this replica's match index.
  ///   Such an index gives a provisional target, because no entries need follow a snapshot
  void onLeaderCommit(long index, boolean isCapped) {
    if (isFinal) {
      return;
    }
    leaderCommit = Math.max(leaderCommit, index);
    sawUncappedCommit |= !isCapped;
    // A leader's commit index may be stale until an entry of its own term has committed.
    long known = Math.max(state.commitIndex(), state.log.terms().before().index());
    if (leaderCommit >= known && state.log.termAt(known) == state.term()) {
      target = leaderCommit;
      isFinal = sawUncappedCommit;
    }
  }
}
