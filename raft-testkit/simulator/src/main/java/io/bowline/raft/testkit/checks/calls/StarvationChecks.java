package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Arrays;

/// Checks that no caller is rejected repeatedly while others are served. A fault excuses rejections
/// while it lasts and for a short time afterwards. Queries and commands are tracked separately.
public final class StarvationChecks {
  private static final int MIN_REJECTIONS = 3;

  /// If no other caller is served for this long, the whole group is considered unavailable, so
  /// rejections do not count as starvation of one caller.
  private static final long PAUSE_NANOS = 1_000_000_000L;

  /// Time allowed for finding the leader and backing off after a rejection.
  private static final long GRACE_NANOS = 2_000_000_000L;

  private static final int ATTEMPTS = 8;

  private final Simulation simulation;
  private final long[] attempts;
  private final Streak[] streaks;

  /// Creates the checker.
  ///
  /// @param attemptNanos per caller, how long it waits before trying another node
  public StarvationChecks(Simulation simulation, long[] attemptNanos) {
    this.simulation = simulation;
    this.attempts = attemptNanos.clone();
    this.streaks = new Streak[2 * attemptNanos.length];
    Arrays.setAll(streaks, _ -> new Streak());
  }

  /// Consecutive rejections of one caller's queries or commands while others were served.
  private static final class Streak {
    private long since;
    private long othersServedAt;
    private int refused;

    void reset(long now) {
      since = now;
      refused = 0;
    }
  }

  private Streak streak(int caller, boolean query) {
    return streaks[2 * caller + (query ? 1 : 0)];
  }

  /// Resets the caller's counts of consecutive rejections, because an active fault may be the
  /// reason for them.
  public void excuseByFault(int caller) {
    streak(caller, false).reset(simulation.now());
    streak(caller, true).reset(simulation.now());
  }

  /// Records a successful call.
  public void served(int caller, boolean query, long askedAt) {
    long now = simulation.now();
    streak(caller, query).reset(now);
    for (int other = 0; other < attempts.length; other++) {
      if (other != caller) {
        Streak streak = streak(other, query);
        boolean slow = now - askedAt > attempts[other] / 4;
        if (slow || now - streak.othersServedAt > PAUSE_NANOS) {
          streak.reset(now);
        }
        streak.othersServedAt = now;
      }
    }
  }

  /// Records a rejected or unanswered call, and fails if the caller has starved for too long.
  public void refused(int caller, boolean query, long askedAt) {
    long now = simulation.now();
    Streak streak = streak(caller, query);
    if (now - streak.othersServedAt > PAUSE_NANOS) {
      streak.reset(now);
    }
    streak.refused += askedAt >= streak.since ? 1 : 0;
    long limit = GRACE_NANOS + ATTEMPTS * attempts[caller];
    if (streak.refused >= MIN_REJECTIONS && now - streak.since > limit) {
      throw FailureKind.OVERRUN.mark(
          simulation.failure(
              "REFUSED_TOO_LONG",
              ("machine " + caller + " was refused " + streak.refused)
                  + (query ? " queries" : " commands")
                  + (" in a row for " + (now - streak.since) / 1e9 + " s (limit " + limit / 1e9)
                  + " s), while others were served"));
    }
  }
}
