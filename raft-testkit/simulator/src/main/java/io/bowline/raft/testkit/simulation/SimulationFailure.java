package io.bowline.raft.testkit.simulation;

import io.bowline.raft.testkit.values.ValueText;
import java.util.Locale;

/// Thrown when a simulation check fails. It identifies the check, the step and the seed that
/// reproduces the failure.
public final class SimulationFailure extends AssertionError {
  /// The value of [#check()] when the linearizability search gave up before it could decide whether
  /// the client history is correct.
  public static final String HISTORY_UNDECIDED = "HISTORY_UNDECIDED";

  private static final long serialVersionUID = 1L;

  private final long seed;
  private final String check;
  private final long step;

  /// Only for the simulator, which creates the failure of a check.
  public SimulationFailure(long seed, String check, long step, long time, String what) {
    super(
        String.format(
            Locale.ROOT,
            "%s at step %d, t=%.3fs, seed 0x%X: %s",
            check.equals(HISTORY_UNDECIDED) ? check : check + " broken",
            step,
            time / 1e9,
            seed,
            ValueText.printableMessage(what)));
    this.seed = seed;
    this.check = check;
    this.step = step;
  }

  /// Returns the seed that reproduces the failure.
  public long seed() {
    return seed;
  }

  /// Returns the name of the failed check.
  public String check() {
    return check;
  }

  /// Returns the number of events run up to the failure.
  public long step() {
    return step;
  }
}
