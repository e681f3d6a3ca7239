package io.bowline.raft.harness.run;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.checks.coverage.LivenessCoverage;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.faults.Nemesis;
import io.bowline.raft.testkit.picture.RunPicture;
import io.bowline.raft.testkit.shrink.PlanFile;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RunCatalogTest {
  /// Few seeds reach this, because most leaders apply entries without waiting for their disks.
  private static final long SLOW_LEADER_GIVES_WAY = 9564;

  static LongStream seedsOf(String name) {
    return LongStream.range(1, 1_000_000).filter(seed -> RunCatalog.nameOf(seed).equals(name));
  }

  /// Few seeds run each case, so a renamed fault would otherwise go unnoticed.
  @Test
  void everyCaseIsAPlanFileThatStartsItsFaultsInTime() {
    for (String name : RunCatalog.names()) {
      long seed = seedsOf(name).findFirst().orElseThrow();
      String script = RunCatalog.scriptOf(seed);
      if (!Set.of(RunCatalog.MAIN, RunCatalog.AUTOPILOT, RunCatalog.DATES).contains(name)
          && !RunCatalog.hasManyGroups(seed)) {
        RunPlan plan = PlanFile.parse(requireNonNull(script)).withSeed(seed);
        long length = requireNonNull(plan.length()).toNanos();

        assertThat(CampaignRun.resolve(RunPlan.of(seed))).isEqualTo(plan);
        assertThat(requireNonNull(plan.schedule()).strikes())
            .isNotEmpty()
            .allMatch(strike -> strike.atNanos() < length);
      }
    }
  }

  @Test
  @Tag("long")
  void groupServesDuringEachLastingFault() {
    RunReport rare = new CampaignRun(RunPlan.of(SLOW_LEADER_GIVES_WAY), RunObserver.NONE).run();
    Set<String> seen = new TreeSet<>(rare.requirePassed().marks().keySet());
    for (String name : RunCatalog.names()) {
      for (long seed : seedsOf(name).limit(name.startsWith("tight_") ? 1 : 4).toArray()) {
        FaultSchedule faults = CampaignRun.resolve(RunPlan.of(seed)).schedule();
        if (faults != null && Nemesis.needsGenerousSettings(faults)) {
          RunReport report = new CampaignRun(RunPlan.of(seed), RunObserver.NONE).run();
          seen.addAll(report.requirePassed().marks().keySet());
        }
      }
    }

    assertThat(seen)
        .containsAll(Stream.of(LivenessCoverage.values()).map(LivenessCoverage::text).toList());
  }

  @Test
  void outvotedLeaderGivesWayAndIsClearedAfterTheFault() {
    for (long seed : seedsOf("outvoted_leader").limit(2).toArray()) {
      RunReport report = new CampaignRun(RunPlan.of(seed), RunObserver.NONE).run();

      assertThatNoException().isThrownBy(report::requirePassed);
    }
  }

  /// A follower has caught up even if the last entries never reach its state machine.
  @Test
  void slowReplicasCaseAllowsATransferToAFollowerThatHasCaughtUp() {
    RunPlan plan =
        PlanFile.parse(
            """
            # seed=0xEE0529F0751 nodes=3 clients=2 length=29s
            3s for 25s EquallySlowReplicas millis=2599
            """);

    RunReport report = new CampaignRun(plan, RunObserver.NONE).run();

    assertThatNoException().isThrownBy(report::requirePassed);
  }

  /// A large entry gets no extra time after a lost batch, so the case must wait for the resend.
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void slowLinksCaseAllowsForABatchThatWasLostJustBefore(long seed) {
    RunPlan plan =
        PlanFile.parse(
            """
            # seed=0 nodes=3 clients=2 length=14s
            2.99s for 0.009s LargeMessageLoss node=n1 maxBytes=500
            2.99s for 0.009s LargeMessageLoss node=n2 maxBytes=500
            2.99s for 0.009s LargeMessageLoss node=n3 maxBytes=500
            2.99s for 0.009s LeaderWrites count=1 paddingBytes=1000 gapNanos=5000000
            3s for 10s EquallySlowLinks order=1
            """);

    RunReport report = new CampaignRun(plan.withSeed(seed), RunObserver.NONE).run();

    assertThatNoException().isThrownBy(report::requirePassed);
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "corrupt_database, DATABASE_RECREATED",
    "full_database, DATABASE_FULL",
    "starved_database, DATABASE_REOPENED"
  })
  void databaseCaseReachesItsEvent(String name, SnapshotCoverage event) {
    Stream<RunReport> reports =
        seedsOf(name)
            .limit(3)
            .mapToObj(seed -> new CampaignRun(RunPlan.of(seed), RunObserver.NONE).run());

    assertThat(reports.map(RunReport::requirePassed))
        .anyMatch(report -> report.marks().containsKey(event.text()));
  }

  @Test
  @Tag("slow")
  void slowDiskCaseMakesTheLeaderGiveWay() {
    long seed = SLOW_LEADER_GIVES_WAY;
    assertThat(RunCatalog.nameOf(seed)).isEqualTo("slow_disk");

    RunReport report = new CampaignRun(RunPlan.of(seed), RunObserver.NONE).run().requirePassed();

    assertThat(report.marks()).containsKey(LivenessCoverage.HANDED_OVER_TO_FASTER_DISKS.text());
  }

  /// Random faults reach this required coverage point so rarely that a campaign could miss it.
  @Test
  @Tag("slow")
  void lateCommitCaseCommitsAnEntryAfterTheNextElection() {
    Stream<RunReport> reports =
        seedsOf("late_commit")
            .limit(6)
            .mapToObj(seed -> new CampaignRun(RunPlan.of(seed), RunObserver.NONE).run());

    assertThat(reports.map(RunReport::requirePassed))
        .filteredOn(report ->
            report.marks().containsKey(ReplicationCoverage.COMMITTED_BY_OLD_LEADER.text()))
        .hasSizeGreaterThanOrEqualTo(2);
  }

  /// Shrinking starts from the recorded plan, which must turn autopilot on by its faults.
  @Test
  @Tag("slow")
  void autopilotRunRepeatsFromItsRecordedPlanAndCanBeDrawn(@TempDir Path directory)
      throws IOException {
    long seed = seedsOf(RunCatalog.AUTOPILOT).findFirst().orElseThrow();
    CampaignRun first = new CampaignRun(RunPlan.of(seed), RunObserver.NONE);
    RunReport original = first.run().requirePassed();
    RunPlan recorded = PlanFile.parse(PlanFile.format(first.recordedPlan()));
    RunPicture picture = new RunPicture(recorded.nodes(), recorded.clients());

    RunReport replay = new CampaignRun(recorded, picture).run();
    picture.write(directory.resolve("run.html"), "autopilot");

    assertThat(replay.hash()).isEqualTo(original.hash());
    assertThat(directory.resolve("run.html")).content().contains("ListHosts");
  }

  @Test
  @Tag("long")
  void recordedPlanRepeatsTheRunEventForEvent() {
    LongStream.concat(seedsOf(RunCatalog.MAIN).limit(8), seedsOf("joint_changes").limit(1))
        .forEach(seed -> {
          CampaignRun first = new CampaignRun(RunPlan.of(seed), RunObserver.NONE);
          RunReport original = first.run();
          RunPlan recorded = PlanFile.parse(PlanFile.format(first.recordedPlan()));

          RunReport replay = new CampaignRun(recorded, RunObserver.NONE).run();

          assertThat(replay.hash()).as("seed %d", seed).isEqualTo(original.hash());
        });
  }
}
