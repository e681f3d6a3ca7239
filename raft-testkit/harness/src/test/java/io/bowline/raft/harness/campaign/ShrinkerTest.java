package io.bowline.raft.harness.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.shrink.PlanFile;
import io.bowline.raft.testkit.shrink.ReplayResult;
import io.bowline.raft.testkit.shrink.Shrinker;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the shrinker with fake runs that fail according to a predicate, so the minimal plan is
/// known.
@Tag("slow")
class ShrinkerTest {
  private static final FaultSchedule RECORDED =
      FaultSchedule.parse(
          """
          1s for 2s Crash node=n1
          2s for 1s Crash node=n2
          3s for 1s SlowPath from=n1 to=n5 factor=7
          4s for 8s PowerCut node=n3 survival=0.5
          5s for 1s Crash node=n1
          6s for 1s DiskFull node=n5
          """);

  private final List<String> progressLines = new ArrayList<>();

  /// Shrinks a fake run that fails the `LIVENESS` check whenever the rule holds.
  private Shrinker.Shrunk shrink(Predicate<RunPlan> rule) {
    RunPlan plan = RunPlan.of(7);
    CampaignFailure found = new CampaignFailure(plan, "LIVENESS", 1, "found");
    return new Shrinker(found, p -> replay(p, rule), progressLines::add).shrink();
  }

  private static ReplayResult replay(RunPlan plan, Predicate<RunPlan> rule) {
    RunPlan full =
        plan.schedule() == null ? plan.withNodes(5).withClients(4).withSchedule(RECORDED) : plan;
    CampaignFailure failure =
        rule.test(full) ? new CampaignFailure(plan, "LIVENESS", 1, "stuck") : null;
    return new ReplayResult(failure, full, 300);
  }

  private static List<String> kinds(RunPlan plan) {
    FaultSchedule schedule = plan.schedule();
    return schedule == null
        ? List.of()
        : schedule.strikes().stream().map(strike -> strike.fault().kind()).toList();
  }

  @Test
  void removesIrrelevantFaults() {
    Shrinker.Shrunk shrunk =
        shrink(plan -> kinds(plan).contains("PowerCut") && kinds(plan).contains("Crash"));

    assertThat(kinds(shrunk.failure().plan())).containsExactlyInAnyOrder("Crash", "PowerCut");
    assertThat(shrunk.reproduced()).isTrue();
    assertThat(shrunk.strikesBefore()).isEqualTo(6);
  }

  @Test
  void removesUnneededNodesAndClients() {
    Shrinker.Shrunk shrunk = shrink(plan -> kinds(plan).contains("PowerCut") && plan.nodes() >= 3);

    assertThat(shrunk.failure().plan().nodes()).isEqualTo(3);
    assertThat(shrunk.failure().plan().clients()).isEqualTo(1);
  }

  @Test
  void minimizesOperationCount() {
    Shrinker.Shrunk shrunk = shrink(plan -> plan.maxOperations() >= 37);

    assertThat(shrunk.failure().plan().maxOperations()).isEqualTo(37);
    assertThat(kinds(shrunk.failure().plan())).isEmpty();
  }

  @Test
  void faultsBecomeShorterAndEarlier() {
    Shrinker.Shrunk shrunk = shrink(plan -> kinds(plan).contains("PowerCut"));

    FaultSchedule.Strike strike = strikes(shrunk).getFirst();
    assertThat(strike.lengthNanos()).isLessThan(1_000_000);
    assertThat(strike.atNanos()).isLessThan(1_000_000);
  }

  private static List<FaultSchedule.Strike> strikes(Shrinker.Shrunk shrunk) {
    FaultSchedule schedule = shrunk.failure().plan().schedule();
    return schedule == null ? List.of() : schedule.strikes();
  }

  @Test
  void discardsSmallerRunThatFailsADifferentCheckThanTheOriginal() {
    Predicate<RunPlan> never = plan -> kinds(plan).size() == 6;
    Shrinker.Shrunk shrunk =
        new Shrinker(
                new CampaignFailure(RunPlan.of(7), "LIVENESS", 1, "found"),
                plan -> withOtherCheckIfSmaller(plan, never),
                progressLines::add)
            .shrink();

    assertThat(kinds(shrunk.failure().plan())).hasSize(6);
  }

  private static ReplayResult withOtherCheckIfSmaller(RunPlan plan, Predicate<RunPlan> rule) {
    ReplayResult replay = replay(plan, rule);
    CampaignFailure other = new CampaignFailure(plan, "ELECTION_SAFETY", 1, "another");
    @Nullable CampaignFailure failure = replay.failure() == null ? other : replay.failure();
    return new ReplayResult(failure, replay.recorded(), replay.operations());
  }

  @Test
  void unreproducibleFailureKeepsOriginalPlan() {
    Shrinker.Shrunk shrunk = shrink(_ -> false);

    assertThat(shrunk.reproduced()).isFalse();
    assertThat(shrunk.failure().plan()).isEqualTo(RunPlan.of(7));
  }

  @Test
  void reportsProgressForEachReplayAndStaysWithinTheReplayLimit() {
    int[] runs = {0};
    Shrinker.Shrunk shrunk =
        new Shrinker(
                new CampaignFailure(RunPlan.of(7), "LIVENESS", 1, "found"),
                plan -> replay(plan, p -> runs[0]++ % 2 == 0 || RECORDED.equals(p.schedule())),
                progressLines::add)
            .shrink();

    assertThat(shrunk.replays()).isLessThanOrEqualTo(Shrinker.MAX_REPLAYS);
    assertThat(progressLines).hasSize(shrunk.replays() - 1);
    assertThat(progressLines.getFirst())
        .startsWith("replay 2 of at most 500: the recorded faults: reproduced");
  }

  @Test
  void minimizedRunCanBeSavedAsTextAndTurnedIntoARegressionTest() {
    CampaignFailure failure = shrink(plan -> kinds(plan).contains("PowerCut")).failure();
    RunPlan plan = failure.plan();

    assertThat(PlanFile.parse(PlanFile.format(plan))).isEqualTo(plan);
    assertThat(Regression.testMethod(failure))
        .contains("void livenessHolds()", ".withNodes(3)", "PowerCut node=n3 survival=0.5");
  }

  @Test
  void regressionTestKeepsFaultAreas() {
    RunPlan plan = RunPlan.of(7).withAreas(Set.of(FaultArea.DISK));

    assertThat(Regression.testMethod(new CampaignFailure(plan, "LIVENESS", 1, "found")))
        .contains(".withAreas(Set.of(FaultArea.DISK))");
  }
}
