package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Simulates the production node, log and client over fixed seed ranges. See docs/development.md
/// for the checked invariants.
class CampaignSimTest {
  private final SeedRangeRunner seeds = new SeedRangeRunner(CampaignSimTest.class);
  private final Map<String, Long> faultCounts = new TreeMap<>();
  private long committed;
  private long refused;
  private long unknown;
  private long terms;
  private long deathsInCall;

  private synchronized void count(CampaignRun run, RunReport report) {
    report.faults().forEach((fault, times) -> faultCounts.merge(fault, times, Long::sum));
    committed += run.cluster().history().count(CheckedCallHistory.State.COMMITTED);
    refused += run.cluster().history().count(CheckedCallHistory.State.REFUSED);
    unknown += run.cluster().history().count(CheckedCallHistory.State.UNKNOWN);
    terms += run.cluster().wire().termsWithLeader();
    deathsInCall += run.cluster().crashCoverage().diskOperationCrashes();
  }

  /// Runs only the first few seeds of each range, for speed. The tests tagged slow run the full
  /// ranges.
  @Test
  void firstSeedsOfEachClusterSizeViolateNoInvariant() {
    seeds.run(0x1000, 4, 3, this::count);
    seeds.run(0x2000, 1, 1, this::count);
    seeds.run(0x3000, 1, 5, this::count);
    assertThat(committed).isPositive();
  }

  @Test
  @Tag("long")
  void threeNodeClusterViolatesNoInvariant() {
    seeds.run(0x1000, 60, 3, this::count);

    assumeThat(System.getProperty("seed"))
        .as("coverage is not checked when -Dseed is set")
        .isNull();
    assumeThat(System.getProperty("seeds"))
        .as("coverage is not checked when -Dseeds is set")
        .isNull();
    assertThat(faultCounts.keySet())
        .contains(
            "Bridge",
            "Crash",
            "CrashInCall",
            "DiskStall",
            "Partition",
            "Pause",
            "PowerCut",
            "PowerCutOfAll",
            "SlowPath");
    assertThat(committed).isGreaterThan(5_000);
    assertThat(refused).isGreaterThan(30);
    assertThat(unknown).isGreaterThan(30);
    assertThat(terms).isGreaterThan(100);
    assertThat(deathsInCall).isGreaterThan(10);
  }

  @Test
  @Tag("slow")
  void oneAndFiveNodeClustersViolateNoInvariant() {
    seeds.run(0x2000, 10, 1, this::count);
    seeds.run(0x3000, 8, 5, this::count);

    assertThat(committed).isPositive();
  }

  @Test
  @Tag("slow")
  void traceIsIndependentOfEarlierRuns() {
    List<Long> hashes = new ArrayList<>();
    for (long seed : new long[] {0x51, 0x52, 0x51}) {
      CampaignRun run = CampaignRun.ofOneGroup(RunPlan.of(seed), null);
      run.run().requirePassed();
      hashes.add(run.cluster().simulation().trace().hash());
    }

    assertThat(hashes.get(2)).isEqualTo(hashes.get(0)).isNotEqualTo(hashes.get(1));
  }

  @Test
  @Tag("slow")
  void textTraceIsReproducibleAndDoesNotAffectRun() {
    StringBuilder first = new StringBuilder();
    StringBuilder second = new StringBuilder();
    CampaignRun silent = CampaignRun.ofOneGroup(RunPlan.of(0x53), null);
    silent.run().requirePassed();
    for (StringBuilder text : List.of(first, second)) {
      CampaignRun run = CampaignRun.ofOneGroup(RunPlan.of(0x53), text);
      run.run().requirePassed();
      assertThat(run.cluster().simulation().trace().hash())
          .isEqualTo(silent.cluster().simulation().trace().hash());
    }

    assertThat(first.length()).isGreaterThan(10_000);
    List<String> again = second.toString().lines().toList();
    Iterator<String> lines = again.iterator();
    first.toString().lines().forEach(line -> assertThat(lines.next()).isEqualTo(line));
    assertThat(first.compareTo(second)).isZero();
  }
}
