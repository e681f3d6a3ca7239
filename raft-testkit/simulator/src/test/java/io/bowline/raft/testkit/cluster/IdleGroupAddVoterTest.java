package io.bowline.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.safety.RetainedLogTracker;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests adding a node to an idle group whose logs are compacted.
class IdleGroupAddVoterTest {
  private static final int NEWCOMER = 3;

  private final Simulation simulation = new Simulation(1);
  private final Cluster cluster =
      new Cluster(
          simulation,
          ClusterSettings.faultFree(3, 0).withSpares(List.of(NodeSettings.faultFree())),
          new Ledger());
  private final RetainedLogTracker kept = cluster.protocol().retainedLogs();

  /// The node to restart during the snapshot transfer.
  enum Victim {
    NOBODY,
    LEADER,
    NEWCOMER
  }

  private void await(BooleanSupplier condition) {
    long limit = simulation.now() + Duration.ofSeconds(20).toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(simulation.stepBefore(limit)).as("condition met before the deadline").isTrue();
    }
  }

  private void compactAll() {
    for (int round = 0;
        IntStream.range(0, 3).anyMatch(slot -> kept.compactedIndex(slot) == 0);
        round++) {
      assertThat(round).isLessThan(50);
      cluster.nodes().forEach(SimulatedNode::triggerCompaction);
      simulation.run(Duration.ofMillis(500));
    }
  }

  @ParameterizedTest
  @EnumSource(Victim.class)
  void newNodeReceivesSnapshotAndIsPromotedWithoutWrites(Victim victim) {
    cluster.start();
    compactAll();
    long commands = cluster.referenceLog().appliedCount();
    cluster.node(NEWCOMER).script().install(true);
    cluster.restart(NEWCOMER);
    MemberChange add = new MemberChange.AddVoter(cluster.id(NEWCOMER), Names.address(NEWCOMER));

    OperatorRequest request =
        Objects.requireNonNull(cluster.operators().submit(List.of(add), Duration.ofSeconds(10)));
    if (victim != Victim.NOBODY) {
      Mark step =
          victim == Victim.LEADER
              ? SnapshotCoverage.SNAPSHOT_PART_SENT
              : SnapshotCoverage.SNAPSHOT_INSTALLED;
      await(() -> simulation.marks().seen().containsKey(step.text()));
      int slot = victim == Victim.LEADER ? cluster.leaderSlot() : NEWCOMER;
      cluster.crash(slot);
      cluster.restart(slot);
    }
    await(request::isEnded);

    assertThat(request.outcome()).isInstanceOf(Done.class);
    assertThat(simulation.marks().seen()).containsKey(SnapshotCoverage.SNAPSHOT_INSTALLED.text());
    assertThat(cluster.referenceLog().appliedCount()).isEqualTo(commands);
  }
}
