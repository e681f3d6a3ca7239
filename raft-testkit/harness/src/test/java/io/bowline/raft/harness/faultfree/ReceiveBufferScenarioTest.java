package io.bowline.raft.harness.faultfree;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the fault-free checks with a follower that drops entries because its buffer is full.
class ReceiveBufferScenarioTest {
  private static final long MILLI = 1_000_000;
  private static final int LEADER = 0;

  private final Simulation simulation = new Simulation(23);

  @Test
  void dropByAFollowerWithASmallerBufferSuspendsTheChecksUntilItCatchesUp() {
    Cluster cluster = enterFaultFreePhase();

    // Each second batch arrives before the first is durable. Only a later write reveals its loss
    // early, so several bursts make a stall of three heartbeats likely.
    for (int burst = 0; burst < 5; burst++) {
      cluster.node(LEADER).write(40, 0);
      simulation.run(Duration.ofNanos(MILLI / 2));
      cluster.node(LEADER).write(40, 0);
      simulation.run(Duration.ofSeconds(1));
      awaitActive(cluster);
    }

    assertThat(simulation.marks().seen()).containsKey(NodeCoverage.LIMIT_MAILBOX_BYTES.text());
    cluster.faultFreePhases().end();
  }

  /// Returns a node that buffers 8 KiB, has a slow disk, and is the last to campaign.
  private static NodeSettings smallFollower() {
    return new NodeSettings(
        100 * MILLI,
        3_000 * MILLI,
        4 << 10,
        4 << 10,
        64,
        256 << 10,
        512,
        1 << 20,
        false,
        0,
        2 * MILLI,
        0,
        0,
        0,
        8 << 10,
        1 << 16,
        1 << 16,
        1 << 16,
        64 << 20);
  }

  private Cluster enterFaultFreePhase() {
    ClusterSettings settings =
        new ClusterSettings(
            NetworkSettings.faultFree(),
            List.of(NodeSettings.faultFree(), smallFollower()),
            List.of(),
            GroupSettings.defaults(),
            false,
            false);
    Cluster cluster = new Cluster(simulation, settings, new Ledger());
    FaultFreeChecks.install(cluster, settings);
    cluster.start();
    cluster.faultFreePhases().begin();
    awaitActive(cluster);
    assertThat(cluster.leaderSlot()).isEqualTo(LEADER);
    return cluster;
  }

  private void awaitActive(Cluster cluster) {
    while (!cluster.faultFreePhases().isActive()) {
      simulation.run(Duration.ofMillis(10));
      assertThat(simulation.now()).isLessThan(60_000 * MILLI);
    }
  }
}
