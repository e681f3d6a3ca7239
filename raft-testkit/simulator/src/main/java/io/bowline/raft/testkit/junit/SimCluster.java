package io.bowline.raft.testkit.junit;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.StateCalls;
import io.bowline.raft.testkit.checks.calls.DeclarationCheck;
import io.bowline.raft.testkit.checks.model.CommandRecorder;
import io.bowline.raft.testkit.checks.model.QueryModel;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.ArrayList;
import java.util.List;

/// The simulated cluster that a [SimTest] method receives for one seed. Each call to `run`
/// simulates a new cluster on the calling thread. Not thread-safe.
public final class SimCluster {
  private final RunPlan plan;
  private final FailureReport failure;
  private final List<StateCalls> stateCalls = new ArrayList<>();
  private final RunTotals totals;
  private final UpgradeRunTracker upgrades;
  private final PendingTimerTracker timers;
  private boolean used;

  SimCluster(
      RunPlan plan,
      FailureReport failure,
      RunTotals totals,
      UpgradeRunTracker upgrades,
      PendingTimerTracker timers) {
    this.plan = plan;
    this.failure = failure;
    this.totals = totals;
    this.upgrades = upgrades;
    this.timers = timers;
  }

  /// Returns the plan defined by the annotation and the seed. Pass a modified copy to
  /// [#run(RunPlan, Application)] to customize the run.
  public RunPlan plan() {
    return plan;
  }

  /// Starts the cluster, runs the client workload while injecting faults, then ends all faults and
  /// waits for the cluster to converge. The testkit's checks and the application's checks apply at
  /// every step.
  ///
  /// @return the run's report, for further assertions
  /// @throws AssertionError if a check detects a violation; the message gives the check, the few
  ///   commands that show the bug if they alone do, a replay command, a shrunk fault schedule and
  ///   the path of a diagram
  public RunReport run(Application<?, ?> application) {
    return run(plan, application);
  }

  /// Like [#run(Application)], but with a custom plan derived from [#plan()].
  public RunReport run(RunPlan customPlan, Application<?, ?> application) {
    used = true;
    // These failures depend on no seed, so they need no replay and no shrinking.
    DeclarationCheck.requireCompatible(application);
    QueryModel.requireSupported(application);
    upgrades.onRun(customPlan, application);
    CommandRecorder recorder = new CommandRecorder();
    RunReport report;
    try {
      SimulatedRun run = new SimulatedRun(customPlan, recorder, application);
      report = run.run();
      totals.add(
          customPlan, requireNonNull(run.recordedPlan().length()), report, recorder.counts());
      run.timeUntilPendingTimer().ifPresent(timers::onPendingTimer);
    } catch (RuntimeException | AssertionError thrown) {
      throw failure.of(customPlan, application, FailureReport.UNCAUGHT, 0, thrown, recorder);
    }
    stateCalls.add(report.stateCalls());
    SimulationFailure violation = report.failure();
    // Put the randomly chosen numbers of nodes and clients into the plan for the failure report.
    // Making them explicit does not change the run.
    if (violation != null) {
      RunPlan drawn = customPlan.withNodes(report.nodes()).withClients(report.clients());
      throw failure.of(
          drawn, application, violation.check(), violation.step(), violation, recorder);
    }
    return report;
  }

  /// Returns, for each completed run, how often the state machine's snapshot and persistence
  /// methods were called.
  List<StateCalls> stateCalls() {
    return stateCalls;
  }

  /// Returns whether `run` was called. A test that never calls it checks nothing.
  boolean isUsed() {
    return used;
  }
}
