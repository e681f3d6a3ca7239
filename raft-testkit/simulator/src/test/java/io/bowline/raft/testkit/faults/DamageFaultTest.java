package io.bowline.raft.testkit.faults;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the effect of individual disk and crash faults on a simulated cluster.
@Tag("slow")
class DamageFaultTest {
  private static final NodeId N2 = NodeId.of("n2");

  private final Simulation simulation = new Simulation(3);
  private final Cluster cluster = new Cluster(simulation, settings(4096), new Ledger());

  private static ClusterSettings settings(int alignment) {
    return settings(node -> node.withBlockAlignment(alignment));
  }

  private static ClusterSettings settings(UnaryOperator<NodeSettings> change) {
    ClusterSettings calm = ClusterSettings.faultFree(3, 2);
    return new ClusterSettings(
        calm.network(),
        calm.nodes().stream().map(change).toList(),
        calm.clients(),
        calm.group(),
        calm.onlyCommands(),
        false);
  }

  private long runAndCountCommits(Cluster serving, int seconds) {
    long before = serving.referenceLog().lastIndex();
    serving.simulation().run(Duration.ofSeconds(seconds));
    return serving.referenceLog().lastIndex() - before;
  }

  private void injectFor(Cluster target, Fault fault, int seconds) {
    Runnable undo = fault.strike(target);
    target.simulation().run(Duration.ofSeconds(seconds));
    undo.run();
  }

  @Test
  void adjacentSectorCorruptionIsHarmlessWithAlignedBlocks() {
    cluster.start();
    for (int round = 0; round < 10; round++) {
      runAndCountCommits(cluster, 4);
      injectFor(cluster, new DamageFault.SpoiltNeighbour(N2, 300_000_000, 0.5), 1);
    }

    assertThat(runAndCountCommits(cluster, 15)).isPositive();

    assertThat(cluster.node(1).isUp()).isTrue();
    assertThat(cluster.protocol().isCorrupted(1)).isFalse();
    cluster.node(1).requireCommittedOnDisk();
  }

  @Test
  void defaultLogSurvivesAPowerCutThatTearsTheLastBlockOfAllReplicas() {
    int alignment = StorageOptions.defaults().blockAlignment();
    Cluster torn = new Cluster(new Simulation(6), settings(alignment), new Ledger());
    torn.start();
    for (int round = 0; round < 4; round++) {
      stallAllInAWrite(torn);
      injectFor(torn, new NodeFault.PowerCutOfAll(0.5), 1);
    }

    assertThat(runAndCountCommits(torn, 5)).isPositive();
    for (int slot = 0; slot < torn.size(); slot++) {
      assertThat(torn.node(slot).disk().counts().sectorsCorrupted).isPositive();
      torn.node(slot).requireCommittedOnDisk();
    }
  }

  @Test
  void checksFailIfAPowerCutTearsTheLastPageOfAllPackedLogs() {
    Cluster packed = new Cluster(new Simulation(6), settings(512), new Ledger());
    packed.start();

    assertViolation(
        "RECOVERY",
        () -> {
          for (int round = 0; round < 4; round++) {
            stallAllInAWrite(packed);
            IntStream.range(0, packed.size()).forEach(slot -> packed.powerCut(slot, 0.5, 0.5));
            IntStream.range(0, packed.size()).forEach(packed::restart);
          }
        });
  }

  private void stallAllInAWrite(Cluster target) {
    assertThat(runAndCountCommits(target, 5)).isPositive();
    for (int slot = 0; slot < target.size(); slot++) {
      target.stallDisk(slot, 300_000_000);
    }
    target.simulation().run(Duration.ofMillis(250));
  }

  @Test
  void adjacentSectorCorruptionCountsAsDataLossIfLogBlocksAreNotPageAligned() {
    Simulation other = new Simulation(4);
    Cluster unaligned = new Cluster(other, settings(512), new Ledger());
    unaligned.start();
    assertThat(runAndCountCommits(unaligned, 10)).isPositive();
    injectFor(unaligned, new DamageFault.SpoiltNeighbour(N2, 300_000_000, 0), 1);
    runAndCountCommits(unaligned, 5);

    assertThat(unaligned.protocol().isCorrupted(1)).isTrue();
    // No second disk may be corrupted, because two of the three must stay intact.
    assertThat(unaligned.mayCorruptDisk(0)).isFalse();
  }

  @Test
  void misdirectedWriteIsNeverServedAndPreventsRestart() {
    cluster.start();
    // The node crashes before the scrubber's first pass, which would repair the log.
    assertThat(runAndCountCommits(cluster, 5)).isPositive();
    injectFor(cluster, new DamageFault.Misdirected(N2, 5), 1);
    assertThat(cluster.protocol().isCorrupted(1)).isTrue();
    runAndCountCommits(cluster, 3);
    cluster.crash(1);
    cluster.restart(1);

    assertThat(cluster.node(1).isRetired()).isTrue();
    assertThat(runAndCountCommits(cluster, 5)).isPositive();
  }

  @Test
  void recoveryCheckFailsAfterAMisdirectedWriteThatItWasNotToldAbout() {
    cluster.start();
    runAndCountCommits(cluster, 10);
    cluster.protocol().node(1).durable().misdirect(new Prng(5));
    cluster.crash(1);

    assertViolation("RECOVERY", () -> cluster.restart(1));
  }

  @Test
  void leaderRepairsItsLogWhenAReadForAFollowerFails() {
    // If the leader kept running with an unreadable log, the lagging follower could never catch up.
    // The cache holds only the entries that the leader applies next. Reading those from the log
    // could pass a corrupt block too, which halts a node.
    Cluster smallCache =
        new Cluster(new Simulation(5), settings(n -> n.withTailCacheBytes(2_048)), new Ledger());
    smallCache.start();
    assertThat(runAndCountCommits(smallCache, 5)).isPositive();
    int leader = smallCache.leaderSlot();
    int lagging = (leader + 1) % 3;
    smallCache.crash(lagging);
    assertThat(runAndCountCommits(smallCache, 5)).isPositive();
    smallCache.protocol().markCorrupted(leader);
    for (int block = 0; block < 50; block++) {
      smallCache.protocol().node(leader).durable().misdirect(new Prng(block));
    }
    smallCache.restart(lagging);

    assertThat(runAndCountCommits(smallCache, 20)).isPositive();
    assertThat(smallCache.node(leader).isUp()).isTrue();
    smallCache.node(lagging).requireCommittedOnDisk();
  }

  @Test
  void nodeStartsOnceFileHandlesAreAvailable() {
    cluster.start();
    runAndCountCommits(cluster, 5);
    Runnable undo = new DiskFault.NoHandles(N2).strike(cluster);
    cluster.crash(1);
    cluster.restart(1);
    runAndCountCommits(cluster, 5);
    assertThat(cluster.node(1).isUp()).isFalse();

    undo.run();
    runAndCountCommits(cluster, 5);

    assertThat(cluster.node(1).isUp()).isTrue();
    assertThat(cluster.node(1).disk().counts().fileHandleErrors).isPositive();
  }

  @Test
  void faultCrashesLeaderAndOptionallyClientBetweenApplyAndReply() {
    cluster.start();
    for (boolean clientToo : new boolean[] {false, true, false, true}) {
      runAndCountCommits(cluster, 5);
      injectFor(cluster, new StormFault.Unanswered(clientToo), 3);
    }
    runAndCountCommits(cluster, 10);

    var seen = simulation.marks().seen();
    assertThat(seen).containsEntry(FaultMark.LEADER_DIED_UNANSWERED.text(), 4L);
    assertThat(seen).containsEntry(FaultMark.BOTH_DIED_UNANSWERED.text(), 2L);
    assertThat(cluster.history().count(CheckedCallHistory.State.ABANDONED)).isPositive();
    assertThat(cluster.referenceLog().appliedCount()).isPositive();
  }
}
