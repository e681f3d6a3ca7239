package io.bowline.raft.harness.cli;

import io.bowline.raft.harness.campaign.CampaignReport;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.PrintStream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Judges a campaign for `simulate --allow-rare-overruns`. A correct build exceeds a limit of time
/// or cost now and then, so only the rate of such overruns shows a regression. Not thread-safe.
final class OverrunPolicy {
  private static final int RUNS_PER_OVERRUN = 1_000;

  /// Fewer runs often miss a coverage point by chance.
  private static final int COVERAGE_FROM_RUNS = 10_000;

  private final PrintStream out;
  private final FailingSeeds failures;

  /// Runs a plan, and throws its failure.
  private final Consumer<RunPlan> replay;

  private long overruns;

  /// The failure with the lowest seed that is not an overrun.
  private @Nullable CampaignFailure violation;

  OverrunPolicy(PrintStream out, FailingSeeds failures, Consumer<RunPlan> replay) {
    this.out = out;
    this.failures = failures;
    this.replay = replay;
  }

  void add(CampaignFailure failure) {
    if (isOverrun(failure)) {
      overruns++;
      out.println("overrun: " + FailingSeeds.describe(failure));
      out.flush();
      return;
    }
    failures.add(failure);
    if (violation == null || failure.plan().seed() < violation.plan().seed()) {
      violation = failure;
    }
  }

  /// Repeats the run, because a [CampaignFailure] does not keep what the check threw.
  private boolean isOverrun(CampaignFailure failure) {
    try {
      replay.accept(failure.plan());
      return false;
    } catch (RuntimeException | Error thrown) {
      return thrown instanceof SimulationFailure again
          && again.check().equals(failure.check())
          && FailureKind.of(again) == FailureKind.OVERRUN;
    }
  }

  /// Returns the failure to explain and shrink, which is an overrun only if all are.
  @Nullable CampaignFailure failureToReport(CampaignReport report) {
    return violation == null ? report.failure() : violation;
  }

  /// Prints the rate of overruns and any gap in coverage. Returns whether the campaign passed.
  boolean judge(CampaignReport report) {
    long allowed = 1 + report.runs() / RUNS_PER_OVERRUN;
    out.println(
        "overruns: " + overruns + " in " + report.runs() + " runs, " + allowed + " allowed");
    boolean coverageSuffices = report.runs() < COVERAGE_FROM_RUNS || report.missing().isEmpty();
    if (!report.missing().isEmpty()) {
      out.println(
          "coverage points not reached (required from "
              + COVERAGE_FROM_RUNS
              + " runs): "
              + String.join(", ", report.missing()));
    }
    return violation == null && overruns <= allowed && coverageSuffices;
  }
}
