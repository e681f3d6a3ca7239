package com.example.visits;

import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.FaultArbitraries;
import io.bowline.raft.testkit.jqwik.Pictured;
import io.bowline.raft.testkit.jqwik.RaftArbitraries;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

@Pictured
class VisitsPropertyTest {
  @Property(tries = 3, seed = "11", edgeCases = EdgeCasesMode.NONE)
  void countsEachVisitOnceAcrossCrashes(@ForAll("crashes") FaultSchedule faults) {
    RaftProperty.run(
        RunPlan.of(1).withNodes(3).withClients(2).withMaxOperations(200).withSchedule(faults),
        ServiceUnderTest.of(Visits.SERVICE::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(random -> Visits.VISIT.command("ada"))
            .explainedBy(0L, (n, visit) -> n + 1, (n, visit) -> Visits.VISIT.reply(n)));
  }

  @Provide
  Arbitrary<FaultSchedule> crashes() {
    FaultArbitraries faults = RaftArbitraries.faults(3, 2); // Three nodes, two clients.
    return RaftArbitraries.schedules(faults.crashes(), faults.clientCrashes());
  }
}
