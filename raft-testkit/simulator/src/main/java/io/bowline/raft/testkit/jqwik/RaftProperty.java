package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.checks.CallingTest;
import io.bowline.raft.testkit.checks.model.CommandRecorder;
import io.bowline.raft.testkit.report.Replays;
import io.bowline.raft.testkit.report.ReportLines;
import io.bowline.raft.testkit.report.ShrinkTimer;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.Store;
import org.jspecify.annotations.Nullable;

/// Runs a simulation inside a jqwik property and reports failures in a form that [Pictured] can
/// replay.
public final class RaftProperty {
  /// The properties that have been warned of a pending timer, as class and method names.
  private static final Set<String> WARNED_PROPERTIES = ConcurrentHashMap.newKeySet();

  private RaftProperty() {}

  /// Runs the simulation described by `plan` on the calling thread. The first run of a property
  /// that ends before a timer is due prints a warning.
  ///
  /// @return the run's report, for further assertions
  /// @throws AssertionError if a check detects a violation; the message starts with the few
  ///   commands that show the bug, if they alone do. It gives the seed and the faults as a
  ///   `SimTest` annotation, or as a [RunPlan] expression if the run's length is not a whole number
  ///   of seconds
  public static RunReport run(RunPlan plan, Application<?, ?> application) {
    if (!isCalledFrom("net.jqwik.engine.execution.")) {
      try {
        return runOnce(plan, application);
      } catch (PropertyFailure failed) {
        ShrinkTimer timer = new ShrinkTimer(failed.getMessage());
        try (timer) {
          throw failed.addCommands(); // Nothing shrinks this failure, so it is the final one.
        }
      }
    }
    // After a property's first failure, each try is a replay by which jqwik shrinks the sample.
    LatestFailure latest =
        Store.getOrCreate(RaftProperty.class, Lifespan.PROPERTY, LatestFailure::new).get();
    // After its time limit, jqwik reports the failure, but keeps shrinking in the background.
    boolean isReplay =
        latest.thrown != null || isCalledFrom("net.jqwik.engine.properties.shrinking.");
    try {
      return isReplay
          ? Replays.silently(() -> runOnce(plan, application))
          : runOnce(plan, application);
    } catch (RuntimeException | AssertionError failed) {
      if (!isReplay) {
        latest.timer = new ShrinkTimer(String.valueOf(failed.getMessage()));
      }
      if (failed instanceof PropertyFailure || latest.thrown == null) {
        latest.thrown = failed;
      }
      throw failed;
    }
  }

  /// Searches for the commands of a property's final failure. jqwik closes this after it has shrunk
  /// the sample, and before it reports the failure, so a property needs no lifecycle hook.
  private static final class LatestFailure implements Store.CloseOnReset {
    /// Each smaller sample that fails replaces the earlier one. jqwik shrinks on another thread.
    private volatile @Nullable Throwable thrown;

    /// Runs from the first failure on, because jqwik's own shrinking can hang too.
    private volatile @Nullable ShrinkTimer timer;

    @Override
    public void close() {
      ShrinkTimer running = timer;
      try (running) {
        if (thrown instanceof PropertyFailure failed) {
          failed.addCommands();
        }
      }
    }
  }

  private static boolean isCalledFrom(String prefix) {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith(prefix)));
  }

  private static RunReport runOnce(RunPlan plan, Application<?, ?> application) {
    CommandRecorder recorder = new CommandRecorder();
    SimulatedRun run = new SimulatedRun(plan, recorder, application);
    RunReport report = run.run();
    SimulationFailure violation = report.failure();
    if (violation != null) {
      throw PropertyFailure.of(plan, run.recordedPlan(), application, violation, recorder);
    }
    run.timeUntilPendingTimer().ifPresent(RaftProperty::warnOfPendingTimer);
    return report;
  }

  private static void warnOfPendingTimer(Duration untilDeadline) {
    String name = CallingTest.name();
    if (WARNED_PROPERTIES.add(name)) {
      System.err.println(ReportLines.pendingTimerWarning(name, untilDeadline));
    }
  }
}
