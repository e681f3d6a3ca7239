package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftListener;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Checks that a rolling restart can rely on the health of a restarted follower.
class RestartReadinessTest {
  @Test
  void followerReportsServingOnlyAfterApplyingTheWritesThatItMissed() {
    DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 3, 1);
    RaftConfig slowCatchUp =
        RaftConfig.builder().maxBatchBytes(4 << 10).maxInflightMessages(1).build();
    cluster.groupOptions = group -> group.config(slowCatchUp);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    Machine follower = cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
    follower.crash();
    for (int i = 0; i < 50; i++) {
      cluster.write(GROUP, "x".repeat(4_000));
    }

    HashingStateMachine state = new HashingStateMachine(cluster.groups.get(GROUP), follower.slot);
    List<Long> appliedWhenServing = new ArrayList<>();
    RaftListener listener =
        new RaftListener() {
          @Override
          public void healthChanged(boolean serving) {
            if (serving) {
              appliedWhenServing.add(state.count());
            }
          }
        };
    cluster.stateMachines = (_, _) -> state;
    cluster.groupOptions = group -> group.listener(listener);
    follower.start();
    cluster.await("the follower serves", () -> !appliedWhenServing.isEmpty());

    assertThat(appliedWhenServing).containsExactly(cluster.acknowledged(GROUP));
  }
}
