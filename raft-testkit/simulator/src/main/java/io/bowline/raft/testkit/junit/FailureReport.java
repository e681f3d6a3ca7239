package io.bowline.raft.testkit.junit;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.checks.model.CommandRecorder;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.report.CommandReport;
import io.bowline.raft.testkit.report.Replays;
import io.bowline.raft.testkit.report.ReportLines;
import io.bowline.raft.testkit.report.ShrinkTimer;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.shrink.Drawing;
import io.bowline.raft.testkit.shrink.Repetition;
import io.bowline.raft.testkit.shrink.Shrinker;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.values.ValueText;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Builds the error for a failed [SimTest]: the violated check or the commands that violate it,
/// whom it accuses, a replay command, a shrunk fault schedule and the path of a diagram.
final class FailureReport {
  static final String UNCAUGHT = CampaignFailure.UNCAUGHT;

  /// Limits the shrinking of faults. It is CPU time, so that a busy machine gets the same result.
  private static final Duration MAX_SHRINK_TIME = Duration.ofSeconds(30);

  private final Class<?> type;
  private final Method test;
  private final int maxReplays;

  /// Marks an error whose message is already a full report, so that it is not wrapped twice.
  static final class ReportedFailure extends AssertionError {
    private static final long serialVersionUID = 1L;

    ReportedFailure(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /// Creates the report builder for one test method.
  ///
  /// @param type the running test class, which may be a subclass of the class that declares the
  ///   method
  FailureReport(Class<?> type, Method test, int maxReplays) {
    this.type = type;
    this.test = test;
    this.maxReplays = maxReplays;
  }

  /// Returns the error to report for a failed run. If the failure is reproducible, first minimizes
  /// the commands or the faults that cause it, and writes a diagram of the run.
  AssertionError of(
      RunPlan plan,
      Application<?, ?> application,
      String check,
      long step,
      Throwable error,
      CommandRecorder recorder) {
    String summary =
        check.equals(UNCAUGHT) ? UNCAUGHT + ": " + error : String.valueOf(error.getMessage());
    CampaignFailure found = new CampaignFailure(plan, check, step, summary);
    ShrinkTimer timer = new ShrinkTimer(summary + "\n" + replayLine(plan.seed()));
    try (timer) {
      return new ReportedFailure(
          Replays.silently(() -> describe(found, application, error, recorder)), error);
    }
  }

  private String describe(
      CampaignFailure found,
      Application<?, ?> application,
      Throwable error,
      CommandRecorder recorder) {
    String suspect = "\n" + ReportLines.suspect(error);
    String replay = "\n" + replayLine(found.plan().seed());
    if (found.check().equals(SimulationFailure.HISTORY_UNDECIDED)) {
      // The run failed without violating a check, so report the error without shrinking.
      return found.message() + suspect + replay;
    }
    boolean repeats = Repetition.holds(found, application);
    String diagnosis = repeats ? suspect : "\n" + Repetition.DOES_NOT_REPEAT;
    Optional<String> commands =
        CommandReport.of(application, error, recorder)
            .filter(_ -> maxReplays > 0)
            .flatMap(report -> report.search(repeats, diagnosis));
    if (!repeats) {
      return commands.orElse(Repetition.DOES_NOT_REPEAT + "\nthis time " + found.message());
    }
    String start = commands.orElse(found.message() + suspect) + replay;
    return start + shrinkAndDraw(found, application, commands.isPresent(), start);
  }

  /// Returns the lines `shrunk` and `picture`.
  ///
  /// @param start the report so far, whose calls the user should not have to wait for
  private String shrinkAndDraw(
      CampaignFailure found, Application<?, ?> application, boolean hasCommands, String start) {
    // If the commands alone fail, a run without faults probably does too, which saves the search.
    RunPlan faultFree = found.plan().withSchedule(FaultSchedule.none());
    if (hasCommands && fails(faultFree, application, found.check())) {
      return shrunkLine("a run without faults also fails", faultFree)
          + pictureLine("the shrunk run", faultFree, application);
    }
    if (hasCommands) {
      System.err.println(start + "\nShrinking the faults; the full report follows");
    }
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long deadline = threads.getCurrentThreadCpuTime() + MAX_SHRINK_TIME.toNanos();
    BooleanSupplier isOutOfTime = () -> threads.getCurrentThreadCpuTime() > deadline;
    Shrinker.Shrunk shrunk =
        maxReplays > 0 ? new Shrinker(found, application, maxReplays, isOutOfTime).shrink() : null;
    if (shrunk == null || !shrunk.reproduced()) {
      return pictureLine("the original run", found.plan(), application);
    }
    RunPlan plan = shrunk.failure().plan();
    String result =
        String.format(
            Locale.ROOT,
            hasCommands
                ? "a run with %d of %d faults also fails (%d replays)"
                : "%d of %d faults suffice (%d replays)",
            ReportLines.faultCount(plan),
            shrunk.strikesBefore(),
            shrunk.replays());
    // The picture's indexes and states are those of this failure, and not of the first line.
    String failure = shrunk.failure().message().lines().findFirst().orElse("");
    return shrunkLine(result, plan)
        + (hasCommands ? "" : "\n         it fails with " + ValueText.printable(failure))
        + pictureLine("the shrunk run", plan, application);
  }

  private static boolean fails(RunPlan plan, Application<?, ?> application, String check) {
    try {
      SimulationFailure seen =
          new SimulatedRun(plan, RunObserver.NONE, application).run().failure();
      return seen != null && seen.check().equals(check);
    } catch (RuntimeException | AssertionError _) {
      // This is a different failure.
      return false;
    }
  }

  /// Adds the seed and replay command to an assertion failure from the test method itself.
  AssertionError ofTestAssertion(long seed, Throwable thrown) {
    String summary = String.format(Locale.ROOT, "with seed 0x%X: %s", seed, thrown.getMessage());
    return new ReportedFailure(summary + "\n" + replayLine(seed), thrown);
  }

  /// Returns the report line with the command that reruns only this test and seed.
  String replayLine(long seed) {
    return "replay   "
        + RerunCommand.forWorkingDirectory().commandFor(type, test)
        + String.format(Locale.ROOT, " -D%s=0x%X", SimTestExtension.SEED, seed);
  }

  private static String shrunkLine(String result, RunPlan plan) {
    return "\nshrunk   " + result + "; to keep it:\n           " + ReportLines.source(plan);
  }

  private String pictureLine(String run, RunPlan plan, Application<?, ?> application) {
    String start = "\npicture  of " + run + ": ";
    try {
      Path file = Drawing.of(type.getSimpleName() + "." + test.getName(), plan, application);
      return start + RerunCommand.forWorkingDirectory().relativeToRoot(file);
    } catch (IOException e) {
      return start + "not written: " + e;
    }
  }
}
