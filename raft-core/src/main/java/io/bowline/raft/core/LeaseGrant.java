package io.bowline.raft.core;

/**
 * The voter's side of a lease (protocol 31): until when this node helps nobody to be elected,
 * itself neither. It outlives roles and terms, and asks no setting of this node's.
 *
 * <p>Without that: n2 has promised n1 a second, hears of a later term, and votes in it. n3 is
 * elected and commits a write, which the lease reads of n1 do not see.
 */
final class LeaseGrant {
  /** The largest {@code leaseBound} that a group can be configured with: one minute. */
  static final long MAX_LEASE_NANOS = 60_000_000_000L;

  private final CoreState state;
  private long until = Long.MIN_VALUE;

  /** The term whose leader wants no promise any more. */
  private long releasedIn;

  private long startedAt;

  /** True while a grant from before the restart may be running and its length is unknown. */
  private boolean boundIsUnknown;

  LeaseGrant(CoreState state) {
    this.state = state;
  }

  /**
   * Lease grants are not persisted, so a restarted node assumes that it has just granted the
   * longest lease that its group allows. A node that lost its snapshots does not know that bound.
   * It assumes {@link #MAX_LEASE_NANOS} until it learns a committed membership.
   */
  void afterStart() {
    startedAt = state.now();
    boundIsUnknown = state.members.isGuessed();
    assumeLongestGrant();
  }

  private void assumeLongestGrant() {
    long longest = state.members.longestLease();
    if (longest > 0 && state.term() > 0) {
      until = Math.max(until, startedAt + longest);
    }
  }

  /** Promises what is asked, but no more than a start would keep; says how much that is. */
  long give(long askedNanos) {
    if (askedNanos == 0 || releasedIn == state.term()) {
      return 0;
    }
    long promised = Math.min(askedNanos, state.members.leaseBoundAt(state.disk.durableIndex()));
    until = Math.max(until, state.now() + promised);
    return promised;
  }

  /** protocol 32: this term's leader needs none, and earlier leases ended before its election. */
  void release() {
    releasedIn = state.term();
    boundIsUnknown = false;
    until = Long.MIN_VALUE;
  }

  boolean binds() {
    return state.now() < until();
  }

  long until() {
    if (boundIsUnknown && !state.members.isGuessed()) {
      // The learned membership may be newer than the lost one. Its bound is still safe, because
      // every membership entry ends the leases that were granted before it.
      boundIsUnknown = false;
      assumeLongestGrant();
    }
    return boundIsUnknown ? Math.max(until, startedAt + MAX_LEASE_NANOS) : until;
  }
}
