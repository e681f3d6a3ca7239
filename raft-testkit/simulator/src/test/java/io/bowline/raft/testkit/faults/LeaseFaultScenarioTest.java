package io.bowline.raft.testkit.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests that the fault scenarios for leader leases produce the rare situations that they are
/// designed to provoke.
class LeaseFaultScenarioTest {
  private static final long SECOND = 1_000_000_000L;

  private final Simulation simulation = new Simulation(1);
  private final Cluster cluster =
      new Cluster(simulation, withLeases(ClusterSettings.faultFree(3, 1)), new Ledger());

  private static ClusterSettings withLeases(ClusterSettings calm) {
    return new ClusterSettings(
        calm.network(),
        calm.nodes(),
        calm.clients(),
        ClusterSettings.withLeases(calm.group(), SECOND),
        false,
        false);
  }

  @Test
  void frozenClockCausesStaleLeaseRead() {
    cluster.start();
    simulation.run(Duration.ofSeconds(4));

    new LeaderStorm.StoodClock(8 * SECOND, false, 1).strike(cluster);
    simulation.run(Duration.ofSeconds(9));

    assertThat(simulation.marks().seen())
        .containsKey(ReadCoverage.LEASE_READ_STALE_BY_A_STOOD_CLOCK.text());
  }
}
