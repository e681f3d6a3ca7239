package io.bowline.raft.harness.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.ComparableState;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.SyncableState;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.workload.Ledger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DatabaseSimTest {
  @Test
  void simulatedDatabaseKeepsTheInterfacesOfItsStateMachineAfterACrash() {
    Ledger timed =
        LongStream.iterate(0, seed -> seed + 1)
            .mapToObj(TimedLedger::ofSeed)
            .filter(ledger -> !ledger.leaderTasks().isEmpty())
            .findFirst()
            .orElseThrow();
    ServiceRunContext<?, ?> service =
        new ServiceRunContext<>(new Simulation(1), timed, Names.GROUP);
    SimulatedDatabase.install(service, 0, 0);

    for (int start = 0; start < 2; start++) {
      Replica<?, ?> replica = service.replica(0);

      assertThat(replica)
          .isInstanceOf(SyncableState.class)
          .isInstanceOf(TimedStateMachine.class)
          .isInstanceOf(QueryableStateMachine.class)
          .isInstanceOf(ComparableState.class);
      assertThat(replica.asTimedStateMachine()).isNotNull();
    }
  }
}
