package io.bowline.raft.testkit.simulation;

import java.util.Locale;

/** A check has seen what must not be: which one, at which step, and how to see it again. */
public final class SimulationFailure extends AssertionError {
  /** The {@link #check()} of a run whose history could be shown neither correct nor incorrect. */
  public static final String HISTORY_UNDECIDED = "HISTORY_UNDECIDED";

  private static final long serialVersionUID = 1L;

  private final long seed;
  private final String check;
  private final long step;

  SimulationFailure(long seed, String check, long step, long time, String what) {
    super(
        String.format(
            Locale.ROOT,
            "%s at step %d, t=%.3fs, seed 0x%X: %s",
            check.equals(HISTORY_UNDECIDED) ? check : check + " broken",
            step,
            time / 1e9,
            seed,
            what));
    this.seed = seed;
    this.check = check;
    this.step = step;
  }

  /** What replays it. */
  public long seed() {
    return seed;
  }

  /** The name of the check, as in docs/development.md. */
  public String check() {
    return check;
  }

  /** How many events had happened. */
  public long step() {
    return step;
  }
}
