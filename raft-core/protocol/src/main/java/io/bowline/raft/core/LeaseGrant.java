package io.bowline.raft.core;

/// A voter's side of a leader lease: the time until which this node neither votes nor campaigns
/// (protocol.md rule 31). The grant survives role and term changes, and depends on no local
/// setting.
///
/// If a later term cancelled the grant, this node could help elect a new leader while the old one
/// still serves lease reads. Those reads would miss the new leader's writes.
final class LeaseGrant {
  /// The largest `leaseBound` that a group can be configured with: one minute.
  static final long MAX_LEASE_NANOS = 60_000_000_000L;

  private final CoreState state;
  private long expiresAt = Long.MIN_VALUE;

  /// The term whose leader released its lease. No further grants are made in that term.
  private long releasedInTerm;

  private long startedAt;

  /// True while this node may still be bound by a lease that it granted before restarting, and does
  /// not know the group's maximum lease duration because it lost its snapshots.
  private boolean boundIsUnknown;

  LeaseGrant(CoreState state) {
    this.state = state;
  }

  /// Lease grants are not persisted, so a restarted node assumes that it has just granted the
  /// longest lease that its group allows. A node that lost its snapshots does not know that bound.
  /// It assumes [#MAX_LEASE_NANOS] until it learns a committed membership.
  void afterStart() {
    startedAt = state.now();
    boundIsUnknown = state.members.isCommittedMembershipLost();
    assumeLongestGrant();
  }

  private void assumeLongestGrant() {
    long longest = state.members.longestLease();
    if (longest > 0 && state.term() > 0) {
      expiresAt = Math.max(expiresAt, startedAt + longest);
    }
  }

  /// Promises the leader not to vote for a while, and returns for how many nanoseconds. The
  /// duration is capped at the maximum lease in the newest membership on disk. Promises are not
  /// persisted, so after a restart this node would withhold its vote only for that maximum.
  long grant(long requestedNanos) {
    if (requestedNanos == 0 || releasedInTerm == state.term()) {
      return 0;
    }
    long granted = Math.min(requestedNanos, state.members.leaseBoundAt(state.disk.durableIndex()));
    expiresAt = Math.max(expiresAt, state.now() + granted);
    return granted;
  }

  /// Ends this node's promise not to vote. This is safe because the current leader has given up its
  /// lease, and the leases of earlier leaders expired before it was elected (protocol.md rule 32).
  void release() {
    releasedInTerm = state.term();
    boundIsUnknown = false;
    expiresAt = Long.MIN_VALUE;
  }

  boolean isActive() {
    return state.now() < expiresAt();
  }

  long expiresAt() {
    if (boundIsUnknown && !state.members.isCommittedMembershipLost()) {
      // This node had lost its membership, which holds the maximum lease duration, and has now
      // learned one. Using that maximum is safe even if the membership is newer than the lost one,
      // because each membership change ends all earlier leases.
      boundIsUnknown = false;
      assumeLongestGrant();
    }
    return boundIsUnknown ? Math.max(expiresAt, startedAt + MAX_LEASE_NANOS) : expiresAt;
  }
}
