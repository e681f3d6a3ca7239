package io.bowline.raft.testkit.campaign;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a run's result that {@link Shrinker} needs.
 *
 * @param schedule the injected faults, or {@code null} if the run threw an unexpected exception
 */
record ReplayResult(
    @Nullable CampaignFailure failure,
    @Nullable FaultSchedule schedule,
    int nodes,
    int clients,
    long operations) {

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
          report.schedule(),
          report.nodes(),
          report.clients(),
          report.operations());
    } catch (RuntimeException | Error thrown) {
      return new ReplayResult(CampaignFailure.uncaught(plan, thrown), null, 0, 0, 0);
    }
  }
}
