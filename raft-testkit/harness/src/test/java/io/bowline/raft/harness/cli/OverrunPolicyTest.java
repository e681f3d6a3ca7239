package io.bowline.raft.harness.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.campaign.CampaignReport;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OverrunPolicyTest {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final PrintStream out = new PrintStream(bytes, false, UTF_8);
  private final Map<Long, SimulationFailure> planted = new TreeMap<>();
  private final OverrunPolicy policy = new OverrunPolicy(out, new FailingSeeds(out), this::replay);

  private void replay(RunPlan plan) {
    if (planted.containsKey(plan.seed())) {
      throw planted.get(plan.seed());
    }
  }

  private void failRun(long seed, String check, FailureKind kind) {
    planted.put(seed, kind.mark(new Simulation(seed).failure(check, "summary")));
    policy.add(failure(seed, check));
  }

  private static CampaignFailure failure(long seed, String check) {
    return new CampaignFailure(RunPlan.of(seed), check, 7, "summary\ndetails");
  }

  private static CampaignReport report(long runs, long hits) {
    return new CampaignReport(
        1,
        runs,
        runs,
        0,
        0,
        0,
        new TreeMap<>(),
        new TreeMap<>(Map.of("rare event", hits)),
        0,
        0,
        null);
  }

  @ParameterizedTest
  @CsvSource({"1,1,true", "999,2,false", "1000,2,true", "12600,13,true", "12600,14,false"})
  void allowsOneOverrunPlusOneInAThousandRuns(long runs, int overruns, boolean passes) {
    for (int seed = 1; seed <= overruns; seed++) {
      failRun(seed, "LEAK", FailureKind.OVERRUN);
    }

    assertThat(bytes.toString(UTF_8).lines())
        .hasSize(overruns)
        .startsWith("overrun: 0x1 LEAK: summary");
    assertThat(policy.judge(report(runs, 1))).isEqualTo(passes);
  }

  @ParameterizedTest
  @CsvSource({"BOWLINE", "SERVICE"})
  void oneOtherFailureFailsAndIsReportedBeforeAnyOverrun(FailureKind kind) {
    failRun(1, "LEAK", FailureKind.OVERRUN);
    failRun(9, "LINEARIZABLE", kind);

    assertThat(policy.judge(report(50_000, 1))).isFalse();
    assertThat(policy.failureToReport(report(50_000, 1))).isEqualTo(failure(9, "LINEARIZABLE"));
  }

  @Test
  void failureThatDoesNotRepeatIsNoOverrun() {
    policy.add(failure(1, "LEAK"));

    assertThat(policy.judge(report(1, 1))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"9999,true", "10000,false"})
  void requiresCoverageFromTenThousandRuns(long runs, boolean passes) {
    assertThat(policy.judge(report(runs, 0))).isEqualTo(passes);
    assertThat(bytes.toString(UTF_8)).contains("not reached", "rare event");
  }
}
