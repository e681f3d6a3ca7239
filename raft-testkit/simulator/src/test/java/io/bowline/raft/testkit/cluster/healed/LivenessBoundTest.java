package io.bowline.raft.testkit.cluster.healed;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClientSettings;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class LivenessBoundTest {
  private static final long MILLI = 1_000_000;
  private static final ClientSettings PIPELINING_CLIENT =
      new ClientSettings(20 * MILLI, 15, 0.5, 0, 10_000 * MILLI, 1_000 * MILLI, 2_048, 1 << 20);

  @Test
  void allowsForTheEntriesOfRetriedCommands() {
    ClusterSettings defaults = ClusterSettings.faultFree(3, 1);
    ClusterSettings settings =
        new ClusterSettings(
            defaults.network(),
            defaults.nodes(),
            List.of(PIPELINING_CLIENT),
            defaults.group(),
            /* onlyCommands= */ true,
            /* neighbour= */ false);
    Simulation simulation = new Simulation(1);
    Cluster cluster = new Cluster(simulation, settings, new Ledger());
    cluster.start();
    // Broken connections make the client send its pipeline again.
    cluster.network().rates().resets = 0.15;
    simulation.run(Duration.ofSeconds(8));

    long callBytes = cluster.history().bytes();
    int calls = cluster.history().calls().size();
    long entries = cluster.protocol().commitIndex();
    assertThat(entries).isGreaterThan(calls * 5L / 4);
    assertThat(LivenessBound.of(cluster, settings).bytes()).isGreaterThan(callBytes * 5 / 4);
  }
}
