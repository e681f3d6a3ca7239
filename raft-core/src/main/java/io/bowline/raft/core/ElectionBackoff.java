package io.bowline.raft.core;

/**
 * How much longer a member of a group that may rest waits when elections follow one another
 * (protocol 40). Pre-votes let only a quorum that hears itself elect, so these are elections that
 * came to nothing because answers were late. It only moves timers, and never one of a leader.
 */
final class ElectionBackoff {
  /** For so many election timeouts an election counts. */
  private static final int REMEMBERED = 20;

  private static final int MOST_DOUBLINGS = 3;

  private final CoreState state;
  private long forgottenAt = Long.MIN_VALUE;
  private int doublings;
  private long extraNanos;

  ElectionBackoff(CoreState state) {
    this.state = state;
  }

  /** A new term begins with an election that no leader has asked for. */
  void election() {
    if (!state.config.mayRest()) {
      return;
    }
    long timeout = state.config.electionTimeoutNanos();
    doublings = state.now() < forgottenAt ? Math.min(doublings + 1, MOST_DOUBLINGS) : 0;
    forgottenAt = state.now() + REMEMBERED * timeout;
    extraNanos = doublings == 0 ? 0 : state.draw(((2 * timeout) << doublings) - 2 * timeout);
  }

  /** Added to an election timeout that runs from then on. */
  long extraNanos(long since) {
    return since < forgottenAt ? extraNanos : 0;
  }

  /** The pause that follows that one between two times that a candidate asks the same. */
  long after(long pauseNanos) {
    return state.config.mayRest()
        ? Math.min(2 * pauseNanos, state.config.electionTimeoutNanos())
        : pauseNanos;
  }
}
