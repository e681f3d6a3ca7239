package io.bowline.raft.core;

/// Measures the idle time since the log's last entry, so that a new leader can add it to that
/// entry's timestamp (protocol.md rule 13).
///
/// The measurement starts when this replica appends the entry, which is after a leader stamped it.
/// The result thus never exceeds the real time since the stamp. It ends at the last sign of that
/// leader, so that sessions and locks do not expire while nobody can renew them.
///
/// Owned by the Raft stage. Not thread-safe.
final class ReplicatedClock {
  /// When this replica last appended an entry or installed a snapshot, or else started.
  private long appendedAt;

  /// When this replica last saw the last entry's leader. Invariant: at least [#appendedAt].
  private long leaderSeenAt;

  /// Restarts the measurement. The earlier estimate is dropped even if it was ahead of the new
  /// entry: adding it back later would make time jump, and end a lock granted in between early.
  void restart(long now) {
    appendedAt = now;
    leaderSeenAt = now;
  }

  void onLeaderSeen(long at) {
    leaderSeenAt = Math.max(leaderSeenAt, at);
  }

  long idleNanos() {
    return leaderSeenAt - appendedAt;
  }
}
