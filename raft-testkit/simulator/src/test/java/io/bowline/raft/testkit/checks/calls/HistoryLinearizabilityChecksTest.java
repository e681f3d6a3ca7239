package io.bowline.raft.testkit.checks.calls;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.linearizability.Budget;
import io.bowline.raft.testkit.linearizability.Call;
import io.bowline.raft.testkit.linearizability.LinearizabilityChecker;
import io.bowline.raft.testkit.linearizability.Models;
import io.bowline.raft.testkit.linearizability.Operation;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HistoryLinearizabilityChecksTest {
  @Test
  void reportsUndecidedWhenTheLinearizabilitySearchExceedsItsBudget() {
    var checker = new LinearizabilityChecker<>(Models.register(""), new Budget(1, 1));
    var history =
        LongStream.range(0, 10)
            .mapToObj(time -> Operation.completed(0, Call.of("read"), "", time, time))
            .toList();

    assertThatThrownBy(
            () -> HistoryLinearizabilityChecks.check(new Simulation(1), checker, history))
        .hasMessageStartingWith("HISTORY_UNDECIDED at step")
        .hasMessageContaining("no violation was found")
        .hasMessageContaining("withMaxOperations");
  }
}
