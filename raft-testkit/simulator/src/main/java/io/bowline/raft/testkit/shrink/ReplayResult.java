package io.bowline.raft.testkit.shrink;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parts of a run's result that [Shrinker] needs.
///
/// @param recorded see [SimulatedRun#recordedPlan]
/// @param operations the number of requests, or a large number if the run threw
public record ReplayResult(@Nullable CampaignFailure failure, RunPlan recorded, long operations) {
  private static final long UNKNOWN_OPERATIONS = 1 << 16;

  static ReplayResult of(RunPlan plan, Application<?, ?> application) {
    SimulatedRun run = new SimulatedRun(plan, RunObserver.NONE, application);
    return of(plan, run::run, run::recordedPlan);
  }

  /// Runs the plan, and then asks for its recorded form.
  public static ReplayResult of(RunPlan plan, Supplier<RunReport> run, Supplier<RunPlan> recorded) {
    try {
      RunReport report = run.get();
      SimulationFailure seen = report.failure();
      return new ReplayResult(
          seen == null ? null : CampaignFailure.of(plan, seen),
          recorded.get(),
          report.operations());
    } catch (RuntimeException | Error thrown) {
      return new ReplayResult(
          CampaignFailure.uncaught(plan, thrown), recorded.get(), UNKNOWN_OPERATIONS);
    }
  }
}
