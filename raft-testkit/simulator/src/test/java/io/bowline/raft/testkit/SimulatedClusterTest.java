package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Tests the scripted cluster API: its determinism, usage errors and automatic invariant checks.
class SimulatedClusterTest {
  private final SimulatedCluster cluster = SimulatedCluster.of(3);

  private SimulatedService<String, String> diary() {
    return cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());
  }

  @Test
  void timingOfScriptedScenarioDependsOnlyOnTheSeed() {
    assertThat(scenarioNanos(7)).isEqualTo(scenarioNanos(7)).isNotEqualTo(scenarioNanos(8));
  }

  private static long scenarioNanos(long seed) {
    SimulatedCluster seeded = SimulatedCluster.of(3, seed);
    var diary = seeded.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());
    seeded.crash(seeded.leader());
    diary.write("rain");
    return seeded.cluster().simulation().now();
  }

  @Test
  void divergingReplicasFailTestWithoutExplicitAssertion() {
    AtomicInteger made = new AtomicInteger();
    var differing =
        cluster.serve(() -> new Numbered(made.incrementAndGet()), Codec.utf8(), Codec.utf8());

    assertThatThrownBy(
            () -> {
              differing.write("rain");
              cluster.settle();
            })
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("STATE_MACHINE_EQUALITY");
  }

  /// A nondeterministic state machine whose replies include a number that differs on each node.
  private record Numbered(int number) implements StateMachine<String, String> {
    @Override
    public void apply(CommittedBatch<String, String> batch) {
      while (batch.next()) {
        batch.reply(batch.command() + number);
      }
    }

    @Override
    public String query(String query) {
      return query;
    }
  }

  @Test
  void unacknowledgedWriteThrows() {
    var diary = diary();
    cluster.followers().forEach(cluster::crash);

    assertThatThrownBy(() -> diary.write("rain"))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("write rain ended with NotCommitted");
  }

  @Test
  void callToCrashedNodeThrows() {
    var diary = diary();
    NodeId down = cluster.leader();
    cluster.crash(down);

    assertThatThrownBy(() -> diary.at(down).tryToWrite("rain"))
        .hasMessage(down + " is not running");
    assertThat(diary.copies("")).hasSize(2);
  }

  @Test
  void rejectsMissingServiceSecondServiceAndInvalidNodeCount() {
    assertThatThrownBy(cluster::leader).hasMessageContaining("call serve(...)");
    diary();
    assertThatThrownBy(this::diary).hasMessageContaining("already runs a service");
    assertThatThrownBy(() -> SimulatedCluster.of(8))
        .hasMessage("a cluster must have 1 to 7 nodes, not 8");
  }
}
