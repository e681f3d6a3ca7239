package io.bowline.raft.core;

/// Lengthens the election timeout after repeated elections. It applies only to groups that are
/// configured to stop their timers when idle, as on hosts with many groups (protocol.md rule 40).
///
/// With pre-vote, an election starts only if a quorum is reachable. Repeated elections therefore
/// suggest that the nodes are overloaded and reply late, and more elections would add to that load.
/// The backoff affects only the timers of followers and candidates.
///
/// In any group, the timeout is also longer on a node that recently failed to replicate as leader,
/// or whose host is drained.
final class ElectionBackoff {
  /// The backoff resets after this many election timeouts without an election.
  private static final int RESET_AFTER_TIMEOUTS = 20;

  private static final int MAX_DOUBLINGS = 3;

  /// The election timeouts that a leader which could not replicate adds to its election timer.
  private static final int DEFERRAL_TIMEOUTS = 4;

  /// The election timeouts that a drained replica adds, so that the other timers expire first.
  private static final int DRAINED_TIMEOUTS = 2;

  private final CoreState state;
  private long resetAt = Long.MIN_VALUE;
  private long deferUntil = Long.MIN_VALUE;
  private int doublings;
  private long extraNanos;

  ElectionBackoff(CoreState state) {
    this.state = state;
  }

  /// Records an election that is not part of a leadership transfer.
  void onElection() {
    if (!state.config.mayQuiesce()) {
      return;
    }
    long timeout = state.config.electionTimeoutNanos();
    doublings = state.now() < resetAt ? Math.min(doublings + 1, MAX_DOUBLINGS) : 0;
    resetAt = state.now() + RESET_AFTER_TIMEOUTS * timeout;
    extraNanos = doublings == 0 ? 0 : state.randomBelow(((2 * timeout) << doublings) - 2 * timeout);
  }

  /// Delays this node's campaigns for a while, so that any other electable voter wins first.
  void deferToOtherVoters() {
    deferUntil = state.now() + RESET_AFTER_TIMEOUTS * state.config.electionTimeoutNanos();
  }

  /// Returns the backoff to add to an election timer that starts at `since`.
  long extraNanos(long since) {
    long deferral =
        since < deferUntil ? DEFERRAL_TIMEOUTS * state.config.electionTimeoutNanos() : 0;
    if (state.willingness.isLastResort()) {
      // The other voters have seen the same elections, so wait out their longest backoff too.
      long delay = DRAINED_TIMEOUTS * state.config.electionTimeoutNanos();
      return deferral + (since < resetAt ? delay << doublings : delay);
    }
    return deferral + (since < resetAt ? extraNanos : 0);
  }

  /// Returns how long a candidate waits before it resends unanswered vote requests, given its
  /// previous wait. If backoff applies to this group, the wait doubles, up to the election timeout.
  long nextRetryInterval(long pauseNanos) {
    return state.config.mayQuiesce()
        ? Math.min(2 * pauseNanos, state.config.electionTimeoutNanos())
        : pauseNanos;
  }
}
