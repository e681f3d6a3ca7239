package com.example.visits;

import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;

class VisitsSimTest {
  @SimTest(seeds = 5, nodes = 3, clients = 2)
  void countsEachVisitOnceUnderRandomFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Visits.SERVICE)
            .asking(_ -> Visits.VISIT.command("ada")) // Generates commands.
            // A model: the initial state, the state after a command, and the expected reply.
            .explainedBy(0L, (n, _) -> n + 1, (n, _) -> Visits.VISIT.reply(n))
            // Generates queries, and computes the expected reply from the model's state.
            .reading(Visits.COUNT, _ -> "ada", (Long n, String _) -> n));
  }
}
