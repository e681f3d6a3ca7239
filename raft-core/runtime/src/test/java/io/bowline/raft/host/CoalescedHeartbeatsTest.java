package io.bowline.raft.host;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.core.Effect;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.QuiescentGroups;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CoalescedHeartbeatsTest {
  private static final Peer LEADER = new Peer(NodeId.of("n2"), new Incarnation(0, 2));

  private final ManualEnvironment environment = new ManualEnvironment();
  private final CoalescedHeartbeats heartbeats = new CoalescedHeartbeats(environment, (_, _) -> {});
  private final Set<String> woken = new LinkedHashSet<>();

  private QuiescentGroups.Registration quiesce(String group, long timeoutNanos) {
    CoreConfig config =
        new CoreConfig(
            NodeId.of("n1"),
            new Incarnation(0, 1),
            timeoutNanos / 10,
            timeoutNanos,
            1,
            1,
            1,
            1,
            1,
            true,
            true,
            1,
            false,
            1);
    return heartbeats.register(
        GroupId.of(group),
        new Effect.Quiesced(LEADER, 1, 1, List.of(LEADER)),
        config,
        () -> woken.add(group));
  }

  @Test
  void shortTimeoutOfAGroupAppliesOnlyWhileItIsQuiescent() {
    quiesce("patient", 10 * SECOND);
    quiesce("hasty", SECOND).unregister();

    environment.advance(8 * SECOND);
    assertThat(woken).isEmpty();

    environment.advance(2 * SECOND);
    assertThat(woken).containsExactly("patient");
  }
}
