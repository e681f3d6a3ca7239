package io.bowline.raft.testkit.shrink;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;

/// Checks whether a failing run is deterministic. Replay and shrinking are meaningless if it is
/// not.
public final class Repetition {
  /// The message to show for a nondeterministic run.
  public static final String DOES_NOT_REPEAT =
      "the same plan does not repeat: the service is nondeterministic. Look for a "
          + "clock, a random number, a thread, an identity hash"
          + " or a static field in the state machine, its codecs and the request generators,"
          + " and in a call's function or its fake";

  private Repetition() {}

  /// Replays the failure twice. Returns whether both replays have the same events and fail the
  /// original check at the original step.
  public static boolean holds(CampaignFailure found, Application<?, ?> application) {
    Fingerprint first = replay(found.plan(), application);
    return first.check().equals(found.check())
        && first.step() == found.step()
        && first.equals(replay(found.plan(), application));
  }

  /// The values that must be equal for two runs to count as identical. `events` hashes the
  /// simulator's events, and `applied` the state machines' replies and states.
  private record Fingerprint(String check, long step, long events, long applied) {}

  private static Fingerprint replay(RunPlan plan, Application<?, ?> application) {
    SimulatedRun run = new SimulatedRun(plan, RunObserver.NONE, application);
    try {
      RunReport report = run.run();
      SimulationFailure seen = report.failure();
      return seen == null
          ? new Fingerprint("", 0, 0, 0)
          : new Fingerprint(seen.check(), seen.step(), report.hash(), run.appliedHash());
    } catch (RuntimeException | AssertionError _) {
      return new Fingerprint(CampaignFailure.UNCAUGHT, 0, 0, run.appliedHash());
    }
  }
}
