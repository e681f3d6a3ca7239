package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.MembershipOutcome;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Restarts the last remaining voter of a group after all its snapshots were corrupted.
class SoleVoterWithoutStateTest {
  @ParameterizedTest
  @EnumSource
  void haltsEvenIfTheLastRemovalIsNotKnownToBeCommitted(Layout layout) {
    DamageCluster cluster = new DamageCluster(1, layout, 3, 1).startAndFill();
    cluster.machines.forEach(machine -> cluster.get(() -> machine.node(GROUP).snapshot()));
    Machine last = cluster.leader(GROUP);
    for (Machine other : cluster.machines) {
      if (other != last) {
        assertThat(cluster.get(() -> last.node(GROUP).admin().remove(other.id)))
            .isInstanceOf(MembershipOutcome.Done.class);
      }
    }
    cluster.machines.forEach(Machine::crash);
    last.flip(ByteKind.ALL_SNAPSHOTS);

    last.start();
    cluster.simulation.run(Duration.ofSeconds(5));

    assertThat(cluster.get(last.node(GROUP)::status).haltedBecause()).contains("no other voter");
  }
}
