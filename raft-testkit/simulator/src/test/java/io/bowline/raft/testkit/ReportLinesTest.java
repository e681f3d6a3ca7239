package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.report.ReportLines;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests the lines that say whose failure it is, and how to repeat it.
class ReportLinesTest {
  private static SimulationFailure failure(String check) {
    return new Simulation(1).failure(check, "details");
  }

  @Test
  void rulesAndLimitsOfBowlineAskForABugReport() {
    assertThat(ReportLines.suspect(failure("LIVENESS")))
        .startsWith("suspect  Bowline")
        .contains("send this report")
        .isEqualTo(ReportLines.suspect(FailureKind.OVERRUN.mark(failure("TIMERS_BOUND"))));
  }

  @Test
  void failureWithoutAViolationAccusesNeitherSide() {
    assertThat(ReportLines.suspect(failure(SimulationFailure.HISTORY_UNDECIDED)))
        .startsWith("suspect  none");
    assertThat(ReportLines.suspect(new IllegalStateException()))
        .startsWith("suspect  the code that threw");
  }

  @Test
  void failedPropertyGivesItsSuspectSeedAndSchedule() {
    FaultSchedule faults =
        FaultSchedule.parse("0.1s for 0.2s Crash node=n1\n0.5s for 0.1s Isolate node=n2");
    RunPlan plan =
        RunPlan.of(0xAB)
            .withNodes(3)
            .withClients(1)
            .withLength(Duration.ofSeconds(1))
            .withSchedule(faults);
    var service =
        ServiceUnderTest.of(DiaryStateMachine::new, Codec.utf8(), Codec.utf8())
            .asking(_ -> "note")
            .endingWith(end -> assertThat(end.replicas()).isEmpty());

    String report = catchThrowable(() -> RaftProperty.run(plan, service)).getMessage();

    assertThat(report)
        .contains(
            "\nsuspect  your service",
            "\nreplay   @SimTest(seeds = 1, firstSeed = 0xABL, nodes = 3, clients = 1, seconds = 1, schedule =");
    assertThat(FaultSchedule.parse(report.split("\"\"\"", -1)[1])).isEqualTo(faults);
  }
}
