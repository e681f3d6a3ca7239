package io.bowline.raft.core;

/**
 * The voter's side of a lease (protocol 31): until when this node helps nobody to be elected,
 * itself neither. It outlives roles and terms, and asks no setting of this node's.
 *
 * <p>Without that: n2 has promised n1 a second, hears of a later term, and votes in it. n3 is
 * elected and commits a write, which the lease reads of n1 do not see.
 */
final class Promise {
  private final CoreState state;
  private long until = Long.MIN_VALUE;

  /** The term whose leader wants no promise any more. */
  private long releasedIn;

  Promise(CoreState state) {
    this.state = state;
  }

  /** What an earlier process has promised is written nowhere: it may have been the longest. */
  void afterStart() {
    long longest = state.members.longestLease();
    if (longest > 0 && state.term() > 0) {
      until = state.now() + longest;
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
    until = Long.MIN_VALUE;
  }

  boolean binds() {
    return state.now() < until;
  }

  long until() {
    return until;
  }
}
