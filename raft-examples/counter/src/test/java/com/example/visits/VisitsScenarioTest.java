package com.example.visits;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import org.junit.jupiter.api.Test;

class VisitsScenarioTest {
  @Test
  void crashedLeaderCatchesUp() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var visits = cluster.serve(ServiceUnderTest.of(Visits.SERVICE));
    visits.write(Visits.VISIT, "ada");
    NodeId oldLeader = cluster.leader();

    cluster.crash(oldLeader);
    visits.write(Visits.VISIT, "ada");
    cluster.restart(oldLeader);
    cluster.settle();

    assertEquals(2, visits.read(Visits.COUNT, "ada"));
  }
}
