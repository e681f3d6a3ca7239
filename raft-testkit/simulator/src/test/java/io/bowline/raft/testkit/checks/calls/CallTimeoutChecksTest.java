package io.bowline.raft.testkit.checks.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerOp;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests the check that calls complete within their timeout, excluding pauses of the caller's
/// machine.
class CallTimeoutChecksTest {
  private final Simulation simulation = new Simulation(1);
  private final CheckedCallHistory<LedgerOp, LedgerAnswer> history =
      new ServiceRunContext<>(simulation, new Ledger(), Names.GROUP).history();

  private RecordedCall<LedgerOp> startCall() {
    RecordedCall<LedgerOp> call = history.invoked(4, true, new Prng(2));
    call.setTimeout(2_000_000_000L);
    return call;
  }

  private void endAfter(RecordedCall<LedgerOp> call, Duration time) {
    simulation.run(time);
    history.returned(call, new Outcome.Unknown<>("no answer"), null);
  }

  @Test
  void detectsCallCompletedAfterTimeout() {
    RecordedCall<LedgerOp> call = startCall();

    assertThatThrownBy(() -> endAfter(call, Duration.ofSeconds(4)))
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("ENDS_IN_TIME")
        .hasMessageContaining("took 4.0 s, but its timeout is 2.0 s");
  }

  @Test
  void machinePauseExtendsTimeout() {
    RecordedCall<LedgerOp> call = startCall();
    history.pauses().frozen(4, 3_000_000_000L);

    endAfter(call, Duration.ofSeconds(5));

    assertThat(call.state()).isEqualTo(CheckedCallHistory.State.UNKNOWN);
  }

  @Test
  void detectsPendingCallOnClosedNode() {
    startCall();
    history.requireAllCompleted(3);

    assertThatThrownBy(() -> history.requireAllCompleted(4))
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("CLOSED_TELLS_ALL");
  }

  @Test
  void detectsCallThatNeverCompletes() {
    history.returned(startCall(), new Outcome.Unknown<>("no answer"), null);
    startCall();
    simulation.run(Duration.ofSeconds(2));
    history.checkDeadlines();
    simulation.run(Duration.ofSeconds(1));

    assertThatThrownBy(history::checkDeadlines)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("ENDS_IN_TIME")
        .hasMessageContaining("PENDING");
  }
}
