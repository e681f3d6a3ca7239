package io.bowline.raft.testkit.campaign;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a run's result that {@link Shrinker} needs.
 *
 * @param recorded see {@link SimulatedRun#recordedPlan}
 * @param operations the number of requests, or a large number if the run threw
 */
record ReplayResult(@Nullable CampaignFailure failure, RunPlan recorded, long operations) {
  private static final long UNKNOWN_OPERATIONS = 1 << 16;

  static ReplayResult of(RunPlan plan) {
    return of(plan, new SimulatedRun(plan, RunObserver.NONE));
  }

  static ReplayResult of(RunPlan plan, Application<?, ?> application) {
    return of(plan, new SimulatedRun(plan, RunObserver.NONE, application));
  }

  private static ReplayResult of(RunPlan plan, SimulatedRun run) {
    try {
      RunReport report = run.run();
      SimulationFailure seen = report.failure();
      return new ReplayResult(
          seen == null ? null : CampaignFailure.of(plan, seen),
          run.recordedPlan(),
          report.operations());
    } catch (RuntimeException | Error thrown) {
      return new ReplayResult(
          CampaignFailure.uncaught(plan, thrown), run.recordedPlan(), UNKNOWN_OPERATIONS);
    }
  }
}
