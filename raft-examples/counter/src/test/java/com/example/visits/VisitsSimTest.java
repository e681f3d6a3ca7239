package com.example.visits;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;

class VisitsSimTest {
  @SimTest(seeds = 3, nodes = 3, seconds = 5)
  void countsEachVisitOnceUnderRandomFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Visits::new, Codec.utf8(), Codec.int64())
            .asking(random -> "ada") // Generates commands.
            .querying(random -> "ada") // Generates queries.
            .hashedBy(Visits::stateHash)
            // A model: the initial state, the state after a command, and the expected reply.
            .explainedBy(0L, (count, guest) -> count + 1, (count, guest) -> count));
  }
}
