package io.bowline.raft.examples.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests the in-memory state machine of docs/guide/low-level.md.
class PresenceSimTest {
  private static ServiceUnderTest<Command, Reply, Presence> service() {
    return ServiceUnderTest.of(Presence::new).hashedBy(presence -> presence.workers.hashCode());
  }

  @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 2)
  void survivesFaults(SimCluster cluster) {
    cluster.run(
        service()
            .asking(random -> Presence.RENEW.command("w" + random.nextInt(300)))
            .watching(Presence.DEADLINE, random -> "w" + random.nextInt(300), (name, _) -> name));
  }

  @Test
  void watchEndsWhenTheWorkerExpires() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    SimulatedService<Command, Reply> presence = cluster.serve(service());
    assertEquals(1, presence.write(Presence.RENEW, "ann"));

    var gone = presence.await(Presence.DEADLINE, "ann", Duration.ofMinutes(1));
    cluster.crash(cluster.leader());

    assertEquals(0, presence.outcomeOf(gone).orElseThrow());
  }
}
