package io.bowline.raft.core;

/**
 * Lengthens the election timeout after repeated elections, in groups that can quiesce (protocol
 * 40).
 *
 * <p>Pre-vote lets an election start only when a quorum is reachable, so repeated elections
 * indicate late replies. On a host with many groups, the elections themselves can cause that
 * overload. Backoff affects only the timers of followers and candidates.
 */
final class ElectionBackoff {
  /** The backoff resets after this many election timeouts without an election. */
  private static final int RESET_AFTER_TIMEOUTS = 20;

  private static final int MAX_DOUBLINGS = 3;

  private final CoreState state;
  private long resetAt = Long.MIN_VALUE;
  private int doublings;
  private long extraNanos;

  ElectionBackoff(CoreState state) {
    this.state = state;
  }

  /** Records an election that is not part of a leadership transfer. */
  void onElection() {
    if (!state.config.mayQuiesce()) {
      return;
    }
    long timeout = state.config.electionTimeoutNanos();
    doublings = state.now() < resetAt ? Math.min(doublings + 1, MAX_DOUBLINGS) : 0;
    resetAt = state.now() + RESET_AFTER_TIMEOUTS * timeout;
    extraNanos = doublings == 0 ? 0 : state.randomBelow(((2 * timeout) << doublings) - 2 * timeout);
  }

  /** Returns the backoff to add to an election timer that starts at {@code since}. */
  long extraNanos(long since) {
    return since < resetAt ? extraNanos : 0;
  }

  /** Returns a candidate's next retry interval, given its previous one. */
  long nextRetryInterval(long pauseNanos) {
    return state.config.mayQuiesce()
        ? Math.min(2 * pauseNanos, state.config.electionTimeoutNanos())
        : pauseNanos;
  }
}
