package io.bowline.raft.testkit.junit;

import static java.util.stream.Collectors.joining;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.StateCalls;
import io.bowline.raft.testkit.checks.coverage.ElectionCoverage;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.model.CommandRecorder.Counts;
import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.faults.CalmFault;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.network.NetworkCoverage;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Sums up what the runs of one [SimTest] method have exercised. Thread-safe.
final class RunTotals {
  private long runs;
  private long snapshots;
  private long restores;
  private long stores;
  private long recoveries;
  private long roundTrips;
  private long runsWithCrash;
  private long runsWithPartition;
  private long runsWithLeaderChange;

  /// The runs that asked for random faults, but whose calm period covered their whole length.
  private long calmRuns;

  private final Map<String, Counts> commands = new TreeMap<>();

  synchronized void add(
      RunPlan plan, Duration length, RunReport report, Map<String, Counts> commandsOfRun) {
    commandsOfRun.forEach((name, counts) -> commands.merge(name, counts, Counts::plus));
    StateCalls calls = report.stateCalls();
    runs++;
    snapshots += calls.snapshots();
    restores += calls.restores();
    stores += calls.stores();
    recoveries += calls.recoveries();
    roundTrips += calls.roundTrips();
    runsWithCrash += oneIfReached(report, NodeCoverage.NODE_CRASHED);
    runsWithPartition += oneIfReached(report, NetworkCoverage.PATH_BLOCKED);
    runsWithLeaderChange += oneIfReached(report, ElectionCoverage.LEADER_CHANGED);
    if (asksForRandomFaults(plan) && isCalmThroughout(report.schedule(), length)) {
      calmRuns++;
    }
  }

  private static int oneIfReached(RunReport report, Mark mark) {
    return report.marks().containsKey(mark.text()) ? 1 : 0;
  }

  private static boolean asksForRandomFaults(RunPlan plan) {
    return plan.schedule() == null
        && plan.areas().stream().anyMatch(area -> area != FaultArea.CALM);
  }

  private static boolean isCalmThroughout(FaultSchedule faults, Duration length) {
    return faults.strikes().stream()
        .filter(strike -> strike.fault() instanceof CalmFault)
        .anyMatch(calm -> calm.atNanos() == 0 && calm.lengthNanos() >= length.toNanos());
  }

  /// Prints the totals for the named test. Uses standard output, because build tools do not show
  /// JUnit's report entries.
  synchronized void print(String test) {
    if (runs > 0) {
      System.out.printf(
          Locale.ROOT,
          "%s: runs=%d snapshots=%d restores=%d stores=%d recoveries=%d roundTrips=%d"
              + " runsWithCrash=%d runsWithPartition=%d runsWithLeaderChange=%d%s%n",
          test,
          runs,
          snapshots,
          restores,
          stores,
          recoveries,
          roundTrips,
          runsWithCrash,
          runsWithPartition,
          runsWithLeaderChange,
          commands.entrySet().stream().map(RunTotals::commandLine).collect(joining()));
    }
  }

  private static String commandLine(Map.Entry<String, Counts> command) {
    Counts counts = command.getValue();
    return String.format(
        Locale.ROOT,
        "%n  %s: accepted=%d rejected=%d%s",
        command.getKey(),
        counts.accepted(),
        counts.rejected(),
        counts.accepted() == 0 ? " (never accepted)" : "");
  }

  synchronized void warnIfAllCalm(String test) {
    if (runs > 0 && calmRuns == runs) {
      System.err.println(
          "WARNING: "
              + test
              + " RAN WITHOUT RANDOM FAULTS, because a calm period covered every run. Remove"
              + " seconds from @SimTest, or make the runs at least 20 s long; see"
              + " docs/guide/testing.md#what-a-test-exercised");
    }
  }
}
