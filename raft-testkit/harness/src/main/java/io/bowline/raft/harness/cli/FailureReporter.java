package io.bowline.raft.harness.cli;

import io.bowline.raft.harness.campaign.Regression;
import io.bowline.raft.harness.run.CampaignRun;
import io.bowline.raft.harness.run.RunCatalog;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.picture.RunPicture;
import io.bowline.raft.testkit.report.ReportLines;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.shrink.PlanFile;
import io.bowline.raft.testkit.shrink.ReplayResult;
import io.bowline.raft.testkit.shrink.Shrinker;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Reports a failed simulation run and the command that replays it. On request, it also reduces the
/// run to a minimal failing one, and produces a regression test and an HTML timeline.
final class FailureReporter {
  private final @Nullable Path html;
  private final boolean shrink;
  private final Path output;

  FailureReporter(@Nullable Path html, boolean shrink, Path output) {
    this.html = html;
    this.shrink = shrink;
    this.output = output;
  }

  /// Runs the simulation that the plan describes, prints the result and returns the command's exit
  /// code.
  int replay(RunPlan plan) throws IOException {
    RunReport report;
    try {
      report = new CampaignRun(plan, RunObserver.NONE).run();
    } catch (RuntimeException | Error thrown) {
      reportFailure(CampaignFailure.uncaught(plan, thrown));
      return 1;
    }
    SimulationFailure failure = report.failure();
    System.out.println(
        String.format(
            Locale.ROOT,
            "seed 0x%X: %d nodes, %d clients, %d operations, %.3f simulated s, %,d events, hash"
                + " %016x",
            report.seed(),
            report.nodes(),
            report.clients(),
            report.operations(),
            report.simulatedNanos() / 1e9,
            report.events(),
            report.hash()));
    if (failure == null) {
      System.out.println("all checks passed");
      writeTimeline(plan);
      return 0;
    }
    reportFailure(
        new CampaignFailure(
            plan, failure.check(), failure.step(), String.valueOf(failure.getMessage())));
    return 1;
  }

  /// Prints a failed run. If the command-line options ask for it, also minimizes the run and writes
  /// its HTML timeline.
  void reportFailure(CampaignFailure failure) throws IOException {
    System.out.println(failure.message().stripTrailing());
    long seed = failure.plan().seed();
    boolean seedChoosesRun = failure.plan().equals(RunPlan.of(seed));
    if (seedChoosesRun) {
      System.out.println("run      " + RunCatalog.nameOf(seed));
    }
    if (failure.plan().schedule() == null) {
      System.out.println("replay   " + ReplayArguments.commandFor(failure));
    }
    boolean keepsDate = RunCatalog.nameOf(seed).equals(RunCatalog.DATES);
    if (shrink && seedChoosesRun && (keepsDate || RunCatalog.hasManyGroups(seed))) {
      String feature = keepsDate ? "dates" : "many groups";
      System.out.println("shrunk   no: a run with " + feature + " can only be replayed");
      return;
    }
    writeTimeline((shrink ? shrinkAndSave(failure) : failure).plan());
  }

  private CampaignFailure shrinkAndSave(CampaignFailure failure) throws IOException {
    Shrinker.Shrunk shrunk =
        new Shrinker(failure, FailureReporter::rerun, line -> System.err.print("\r\u001b[K" + line))
            .shrink();
    System.err.println();
    if (!shrunk.reproduced()) {
      System.out.println("shrunk   no: the recorded faults alone do not reproduce the failure");
      return failure;
    }
    RunPlan plan = shrunk.failure().plan();
    Path file =
        output.resolve(
            String.format(Locale.ROOT, "%s-%X.plan", failure.check(), failure.plan().seed()));
    Files.createDirectories(output);
    Files.writeString(file, PlanFile.format(plan));
    System.out.println(
        String.format(
            Locale.ROOT,
            "shrunk   by %d replays from %d faults to %d, %d nodes, %d clients%nreplay   simulate"
                + " --replay %s",
            shrunk.replays(),
            shrunk.strikesBefore(),
            ReportLines.faultCount(plan),
            plan.nodes(),
            plan.clients(),
            file));
    System.out.println(shrunk.failure().message());
    System.out.println();
    System.out.print(Regression.testMethod(shrunk.failure()));
    return shrunk.failure();
  }

  private void writeTimeline(RunPlan plan) throws IOException {
    Path file = html;
    if (file == null) {
      return;
    }
    CampaignRun first = new CampaignRun(plan, RunObserver.NONE);
    RunPlan size = first.recordedPlan();
    if (size.schedule() == null) {
      System.out.println("timeline no: a run with many groups can only be replayed");
      return;
    }
    RunPicture picture = new RunPicture(size.nodes(), size.clients());
    if (!fingerprint(first).equals(fingerprint(new CampaignRun(plan, picture)))) {
      throw new IllegalStateException(
          "the simulation is not deterministic: repeating the run to record its "
              + "timeline produced a different trace hash");
    }
    picture.write(file, String.format(Locale.ROOT, "Bowline, seed 0x%X", plan.seed()));
    System.out.println("timeline " + file);
  }

  /// Runs the simulation, and returns its trace hash or the type of exception that ended it.
  private static Object fingerprint(CampaignRun run) {
    try {
      return run.run().hash();
    } catch (RuntimeException | Error thrown) {
      return thrown.getClass();
    }
  }

  private static ReplayResult rerun(RunPlan plan) {
    CampaignRun run = new CampaignRun(plan, RunObserver.NONE);
    return ReplayResult.of(plan, run::run, run::recordedPlan);
  }
}
