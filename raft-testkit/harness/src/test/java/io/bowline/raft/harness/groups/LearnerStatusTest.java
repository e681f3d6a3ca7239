package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.MembershipOutcome;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests the leader that a learner reports. Operators' tools take it as proof of a majority.
class LearnerStatusTest {
  @Test
  void learnerNamesTheLeaderOfAnIdleGroupButNotADeadOne() {
    DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 1);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    Machine leader = cluster.leader(GROUP);
    Machine learner = cluster.machines.get((leader.slot + 1) % 3);
    assertThat(cluster.get(() -> leader.node(GROUP).admin().demote(learner.id)))
        .isInstanceOf(MembershipOutcome.Done.class);

    cluster.simulation.run(Duration.ofSeconds(30));
    assertThat(cluster.get(learner.node(GROUP)::status).leader()).isEqualTo(leader.id);

    cluster.machines.stream().filter(other -> !other.equals(learner)).forEach(Machine::crash);
    cluster.simulation.run(Duration.ofSeconds(10));
    assertThat(cluster.get(learner.node(GROUP)::status).leader()).isNull();
    assertThat(learner.node(GROUP).leader()).isNull();
    assertThat(cluster.get(learner.node(GROUP)::status).service().trouble())
        .contains("no leader is known");
  }
}
