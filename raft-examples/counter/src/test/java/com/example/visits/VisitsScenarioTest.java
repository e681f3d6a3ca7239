package com.example.visits;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import java.util.List;
import org.junit.jupiter.api.Test;

class VisitsScenarioTest {
  @Test
  void crashedLeaderRestoresItsSnapshotAndCatchesUp() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    SimulatedService<String, Long> visits = cluster.serve(Visits::new, Codec.utf8(), Codec.int64());
    visits.write("ada");
    NodeId oldLeader = cluster.leader();
    cluster.snapshot(oldLeader);

    cluster.crash(oldLeader);
    visits.write("ada");
    cluster.restart(oldLeader);
    cluster.settle();

    assertEquals(List.of(2L, 2L, 2L), visits.copies("ada"));
  }
}
