package io.bowline.raft.testkit.campaign;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;

/**
 * Whether a failing run is a function of its plan. If it is not, no seed replays it, and to shrink
 * it is to guess.
 */
public final class Repetition {
  /** What is said of a run that is not. */
  public static final String DOES_NOT_REPEAT =
      "the same plan does not repeat: something outside decides. Look for a clock, a random number, a thread, an identity hash"
          + " or a static field in the state machine, its codecs and what clients ask";

  private Repetition() {}

  /**
   * Runs it twice more: both must fail by the same check at the same step, behind the same events.
   */
  public static boolean holds(CampaignFailure found, Application<?, ?> application) {
    Seen first = see(found.plan(), application);
    return first.check().equals(found.check())
        && first.step() == found.step()
        && first.equals(see(found.plan(), application));
  }

  /** {@code applied} covers what no event does: each reply, and each hash of a state. */
  private record Seen(String check, long step, long events, long applied) {}

  private static Seen see(RunPlan plan, Application<?, ?> application) {
    SimulatedRun run = new SimulatedRun(plan, RunObserver.NONE, application);
    try {
      RunReport report = run.run();
      SimulationFailure seen = report.failure();
      return seen == null
          ? new Seen("", 0, 0, 0)
          : new Seen(seen.check(), seen.step(), report.hash(), run.appliedHash());
    } catch (RuntimeException | AssertionError thrown) {
      return new Seen(CampaignFailure.UNCAUGHT, 0, 0, run.appliedHash());
    }
  }
}
