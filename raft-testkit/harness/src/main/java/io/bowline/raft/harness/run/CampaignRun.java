package io.bowline.raft.harness.run;

import io.bowline.raft.harness.groups.ManyGroupsRun;
import io.bowline.raft.harness.ledger.TimedLedger;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// One run of Bowline's own campaign. If the plan fixes only the seed, that seed chooses the kind
/// of run from [RunCatalog]. Any other plan runs one group of the [Ledger].
public final class CampaignRun {
  private static final Pattern SCRIPT_SIZE =
      Pattern.compile("nodes=(\\d+) clients=(\\d+) length=(\\d+)s");

  private final RunPlan plan;
  private final LedgerExtension extension;
  private final boolean keepsDate;

  /// Null if the run has many groups.
  private final @Nullable SimulatedRun oneGroup;

  public CampaignRun(RunPlan plan, RunObserver observer) {
    this(plan, observer, null, isOpen(plan));
  }

  private CampaignRun(
      RunPlan given, RunObserver observer, @Nullable Appendable trace, boolean isChosenBySeed) {
    this.plan = resolve(given);
    this.extension = new LedgerExtension(plan);
    this.keepsDate = isChosenBySeed && RunCatalog.nameOf(plan.seed()).equals(RunCatalog.DATES);
    if (isChosenBySeed && RunCatalog.hasManyGroups(plan.seed())) {
      this.oneGroup = null;
    } else if (keepsDate) {
      this.oneGroup = new SimulatedRun(plan, observer, DateKeepingService.application());
    } else {
      this.oneGroup =
          new SimulatedRun(plan, observer, TimedLedger.ofSeed(plan.seed()), extension, trace);
    }
  }

  /// Returns a run of one group, whatever the seed. `trace` gets a line for each event.
  static CampaignRun ofOneGroup(RunPlan plan, @Nullable Appendable trace) {
    return new CampaignRun(plan, RunObserver.NONE, trace, false);
  }

  /// Returns whether the plan fixes nothing but the seed.
  static boolean isOpen(RunPlan plan) {
    return plan.equals(RunPlan.of(plan.seed()));
  }

  /// Returns the plan of the scripted case that the seed chooses, or else the given plan.
  static RunPlan resolve(RunPlan plan) {
    String script = isOpen(plan) ? RunCatalog.scriptOf(plan.seed()) : null;
    if (script == null) {
      return plan;
    }
    MatchResult size = SCRIPT_SIZE.matcher(script).results().findFirst().orElseThrow();
    return plan.withNodes(Integer.parseInt(size.group(1)))
        .withClients(Integer.parseInt(size.group(2)))
        .withLength(Duration.ofSeconds(Long.parseLong(size.group(3))))
        .withSchedule(FaultSchedule.parse(script));
  }

  /// Returns a plan that repeats this run. It has no schedule unless the run is of one ledger.
  public RunPlan recordedPlan() {
    return oneGroup == null || keepsDate ? plan : oneGroup.recordedPlan();
  }

  /// Returns the cluster of a run with one group.
  Cluster cluster() {
    return extension.cluster();
  }

  /// Runs the simulation, and reports a failed check instead of throwing it. Call it only once.
  public RunReport run() {
    return oneGroup == null ? runManyGroups() : oneGroup.run();
  }

  private RunReport runManyGroups() {
    String kind = RunCatalog.nameOf(plan.seed());
    Simulation simulation = new Simulation(plan.seed());
    ManyGroupsRun run = new ManyGroupsRun(simulation, kind.equals(RunCatalog.PLACEMENT));
    SimulationFailure failure = null;
    try {
      switch (kind) {
        case RunCatalog.RESTORED_HOST -> run.runWithRestoredHost();
        case RunCatalog.HUNG_HOST -> run.runWithHungHost();
        case RunCatalog.PLACEMENT -> run.runWithPlacement();
        default -> run.run();
      }
    } catch (SimulationFailure seen) {
      failure = seen;
    }
    return new RunReport(
        plan.seed(),
        simulation.trace().hash(),
        simulation.trace().events(),
        simulation.now(),
        0,
        new TreeMap<>(),
        simulation.marks().seen(),
        new FaultSchedule(List.of()),
        failure,
        run.hostCount(),
        0);
  }
}
