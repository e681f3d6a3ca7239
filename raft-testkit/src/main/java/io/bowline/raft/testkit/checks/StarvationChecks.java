package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.simulation.Simulation;
import java.util.Arrays;

/**
 * Nobody is refused again and again while others are served: what is wrong explains that only as
 * long as it lasts, and for a while behind it. Reads and commands are told apart.
 */
public final class StarvationChecks {
  private static final int LEAST = 3;

  /** Nobody was served for so long: then something is wrong with all. */
  private static final long PAUSE_NANOS = 1_000_000_000L;

  /** To find out who leads, and to rest after a refusal. */
  private static final long SETTLES_NANOS = 2_000_000_000L;

  private static final int ATTEMPTS = 8;

  private final Simulation simulation;
  private final long[] attempts;
  private final Streak[] streaks;

  /**
   * Of so many callers.
   *
   * @param attemptNanos for how long each of them waits before it asks somebody else
   */
  public StarvationChecks(Simulation simulation, long[] attemptNanos) {
    this.simulation = simulation;
    this.attempts = attemptNanos.clone();
    this.streaks = new Streak[2 * attemptNanos.length];
    Arrays.setAll(streaks, any -> new Streak());
  }

  /** The refusals of one kind that one caller got since then, while others were served. */
  private static final class Streak {
    private long since;
    private long othersAt;
    private int refused;

    void begins(long now) {
      since = now;
      refused = 0;
    }
  }

  private Streak streak(int caller, boolean query) {
    return streaks[2 * caller + (query ? 1 : 0)];
  }

  /** Something is wrong now that may keep that caller from being served. */
  public void explained(int caller) {
    streak(caller, false).begins(simulation.now());
    streak(caller, true).begins(simulation.now());
  }

  /** That caller was served. */
  public void served(int caller, boolean query, long askedAt) {
    long now = simulation.now();
    streak(caller, query).begins(now);
    for (int other = 0; other < attempts.length; other++) {
      if (other != caller) {
        Streak streak = streak(other, query);
        boolean slow = now - askedAt > attempts[other] / 4;
        if (slow || now - streak.othersAt > PAUSE_NANOS) {
          streak.begins(now);
        }
        streak.othersAt = now;
      }
    }
  }

  /** That caller was refused, or not answered. */
  public void refused(int caller, boolean query, long askedAt) {
    long now = simulation.now();
    Streak streak = streak(caller, query);
    if (now - streak.othersAt > PAUSE_NANOS) {
      streak.begins(now);
    }
    streak.refused += askedAt >= streak.since ? 1 : 0;
    long most = SETTLES_NANOS + ATTEMPTS * attempts[caller];
    if (streak.refused >= LEAST && now - streak.since > most) {
      throw simulation.failure(
          "REFUSED_TOO_LONG",
          ("machine " + caller + " was refused " + streak.refused)
              + (query ? " queries" : " commands")
              + (" in a row for " + (now - streak.since) / 1e9 + " s of " + most / 1e9)
              + " s, while others were served");
    }
  }
}
