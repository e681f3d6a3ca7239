package io.bowline.raft.examples.counter;

import io.bowline.raft.StateMachine;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.testkit.RunEnd;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Simulates three counter nodes and two clients under a fault schedule. Half of the increments go
/// to the shared counter `visits`. Each of the others uses a unique counter, so that a check can
/// determine whether that particular increment was applied.
final class CounterRun {
  /// Simulated time after which all remaining faults are healed.
  static final Duration LENGTH = Duration.ofSeconds(12);

  static final int NODES = 3;
  static final int CLIENTS = 2;

  private final Supplier<StateMachine<Command, List<Count>>> machine;

  /// Takes a factory for the state machine, either the real one or a deliberately buggy one.
  CounterRun(Supplier<StateMachine<Command, List<Count>>> machine) {
    this.machine = machine;
  }

  /// Runs the simulation. Fails if `atEnd` or one of the test kit's own checks fails.
  void check(long seed, FaultSchedule faults, Consumer<RunEnd<Command, List<Count>>> atEnd) {
    RunPlan plan =
        RunPlan.of(seed)
            .withNodes(NODES)
            .withClients(CLIENTS)
            .withLength(LENGTH)
            .withSchedule(faults);
    ServiceUnderTest<Command, List<Count>, StateMachine<Command, List<Count>>> service =
        ServiceUnderTest.of(machine, Counters.COMMANDS, Counters.COUNTS)
            .asking((_, serial) -> increment(serial))
            .querying(_ -> new Command("visits", 0))
            .endingWith(atEnd);
    var _ = RaftProperty.run(plan, service);
  }

  private static Command increment(long serial) {
    return new Command(serial % 2 == 0 ? "visits" : "ticket " + serial, 1);
  }
}
