package com.example.visits;

import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;

class VisitsSimTest {
  @SimTest(seeds = 5, nodes = 3, clients = 2)
  void countsEachVisitOnceUnderRandomFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Visits.SERVICE)
            .asking(_ -> Visits.VISIT.command("ada")) // Every command is a visit by Ada.
            .explainedBy(
                0L, // The model is Ada's count, which starts at 0.
                (count, _) -> count + 1, // Each command adds 1 to the model.
                (newCount, _) -> Visits.VISIT.reply(newCount)) // Its reply must be the new count.
            .reading(
                Visits.COUNT,
                _ -> "ada", // Every query asks for Ada.
                (Long count, String _) -> count)); // Its reply must be the model's count.
  }
}
