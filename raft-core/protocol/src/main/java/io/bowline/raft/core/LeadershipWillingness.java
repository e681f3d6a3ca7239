package io.bowline.raft.core;

/// Decides whether this replica declines leadership, which its heartbeat replies tell the leader
/// (protocol.md rule 18). A replica declines while it is drained, is outvoted, differs from its
/// leader or has a damaged database, and for a period after it could not replicate, store entries
/// promptly, keep up with requests or write a peer's snapshot as leader. Other nodes cannot detect
/// these reasons, because such a replica follows normally.
///
/// Declining is a preference. The replica still votes, and it leads if no other voter can.
final class LeadershipWillingness {
  /// The election timeouts for which a replica declines after its first failure as leader.
  private static final int MIN_PENALTY_TIMEOUTS = 20;

  /// The longest penalty. A failure is also forgotten this long after its penalty has ended.
  private static final int MAX_PENALTY_TIMEOUTS = 640;

  private final CoreState state;
  private boolean isDrained;
  private long drainedAt;
  private int penaltyTimeouts;
  private long penaltyEndsAt = Long.MIN_VALUE;
  private boolean declinedInLastReply;

  LeadershipWillingness(CoreState state) {
    this.state = state;
  }

  /// Undraining also ends a penalty, so that an operator who has repaired a host need not wait.
  void setDrained(boolean drained) {
    if (!drained) {
      penaltyEndsAt = Long.MIN_VALUE;
    } else if (!isDrained) {
      drainedAt = state.now();
    }
    isDrained = drained;
  }

  boolean isDrained() {
    return isDrained;
  }

  /// Returns whether this replica should let the other voters campaign first.
  boolean isLastResort() {
    // A replica without state cannot lead at all, which it reports in another way.
    return isDrained || ((state.isDatabaseDamaged() || hasDiverged()) && !state.hasLostState());
  }

  /// Returns whether the drain is so recent that the leader may not have heard of it.
  boolean wasJustDrained() {
    return isDrained && state.now() - drainedAt < state.config.electionTimeoutNanos();
  }

  /// Starts a penalty. Only leading again can show that the fault is gone, so repeats double it.
  void onFailedAsLeader() {
    long timeout = state.config.electionTimeoutNanos();
    boolean isRepeat = state.now() < penaltyEndsAt + MAX_PENALTY_TIMEOUTS * timeout;
    penaltyTimeouts =
        isRepeat ? Math.min(2 * penaltyTimeouts, MAX_PENALTY_TIMEOUTS) : MIN_PENALTY_TIMEOUTS;
    penaltyEndsAt = state.now() + penaltyTimeouts * timeout;
  }

  /// Returns whether this replica declines leadership, and records that the leader was told.
  boolean reportInHeartbeatReply() {
    declinedInLastReply = isLastResort() || state.now() < penaltyEndsAt;
    return declinedInLastReply;
  }

  /// Returns whether the last heartbeat reply stays true until an operator acts. Heartbeats may
  /// stop only then, or the leader would keep an outdated answer for as long as the group is idle.
  boolean isLastReportFinal() {
    return declinedInLastReply == (isDrained || hasDiverged());
  }

  private boolean hasDiverged() {
    return state.isOutvoted() || state.differsFromLeader();
  }
}
