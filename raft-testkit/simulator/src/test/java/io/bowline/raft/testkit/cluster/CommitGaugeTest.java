package io.bowline.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests that `bowline.commit.index` advances while a node's disk is stalled, whereas
/// `bowline.apply.index` waits for the disk.
class CommitGaugeTest {
  @Test
  void commitGaugeAdvancesWhileLocalDiskIsStalled() {
    Simulation simulation = new Simulation(7);
    long[] committed = new long[3];
    long[] applied = new long[3];
    simulation.observe(
        new RunObserver() {
          @Override
          public void commit(long atNanos, int slot, long index) {
            committed[slot] = index;
          }

          @Override
          public void applied(long atNanos, int slot, long index) {
            applied[slot] = index;
          }
        });
    Cluster cluster = new Cluster(simulation, ClusterSettings.faultFree(3, 4), new Ledger());
    // Use only commands, because a read on the stalled node would block its client.
    cluster.history().requestGenerator().onlyCommands();
    cluster.start();
    simulation.run(Duration.ofSeconds(10));
    int leader = cluster.leaderSlot();
    int stalled = (leader + 1) % 3;
    LogTermModel onDisk = cluster.protocol().node(stalled).durable().log();
    long before = committed[stalled];

    cluster.stallDisk(stalled, 5_000_000_000L);
    // Measure after only 500 ms, because later the leader contacts the stalled node less often.
    simulation.run(Duration.ofMillis(500));

    assertThat(committed[leader]).isGreaterThan(before + 20);
    assertThat(committed[stalled]).isGreaterThan(onDisk.last());
    assertThat(committed[leader] - committed[stalled]).isLessThan(20);
    assertThat(applied[leader]).isGreaterThan(before + 20);
    assertThat(applied[stalled]).isLessThanOrEqualTo(onDisk.last());
  }
}
