package io.bowline.raft.testkit.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.testkit.checks.coverage.ElectionCoverage;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkCoverage;
import io.bowline.raft.testkit.network.RetriedCommandTracker;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that each timing fault scenario, on its own, produces the rare situation that it is
/// designed to provoke, and that the group then recovers.
@Tag("slow")
class TimingFaultScenarioTest {
  private static final NodeId FIRST = NodeId.of("n1");
  private static final long MILLI = 1_000_000L;

  private final Simulation simulation = new Simulation(7);
  private final Cluster cluster = new Cluster(simulation, settings(), new Ledger());

  /// Returns settings without the in-memory cache of recent log entries, so that the leader must
  /// read entries for a lagging follower from disk.
  private static ClusterSettings settings() {
    ClusterSettings calm = ClusterSettings.faultFree(3, 6);
    return new ClusterSettings(
        calm.network(),
        calm.nodes().stream().map(node -> node.withTailCacheBytes(0)).toList(),
        calm.clients(),
        calm.group(),
        calm.onlyCommands(),
        false);
  }

  private void run(int seconds) {
    simulation.run(Duration.ofSeconds(seconds));
  }

  private void assertReachesCoveragePoint(Mark mark, Fault fault) {
    assertReachesCoveragePoint(mark, fault, 1);
  }

  private void assertReachesCoveragePoint(Mark mark, Fault fault, int maxAttempts) {
    assertThat(FaultTextCodec.parse(FaultTextCodec.format(fault))).isEqualTo(fault);
    cluster.start();
    run(fault instanceof TimingStorm.FirstLeaderAlone ? 0 : 5);
    assertThat(simulation.marks().seen()).doesNotContainKey(mark.text());

    for (int i = 0; i < maxAttempts && !simulation.marks().seen().containsKey(mark.text()); i++) {
      Runnable undo = fault.strike(cluster);
      run(10);
      undo.run();
      run(5);
    }
    assertThat(simulation.marks().seen()).containsKey(mark.text());

    long before = cluster.referenceLog().lastIndex();
    run(5);
    assertThat(cluster.referenceLog().lastIndex()).isGreaterThan(before + 20);
  }

  @Test
  void scenarioResetsAFollowersConnectionWhileTheLeaderReadsEntriesForIt() {
    assertReachesCoveragePoint(
        ReplicationCoverage.READ_BACK_OF_OLD_REPLICATION,
        new TimingStorm.LateReadBack(1_000 * MILLI, 1_000 * MILLI, 1));
  }

  @Test
  void scenarioDelaysAVoteRequestUntilTheVoterHasHeardFromTheLeader() {
    assertReachesCoveragePoint(
        ElectionCoverage.VOTE_ASKED_LATE, new TimingStorm.LateVoteRequest(20 * MILLI));
  }

  @Test
  void aMembershipEntryIsOverwritten() {
    assertReachesCoveragePoint(LogCoverage.TRUNCATED_MEMBERSHIP, new OperatorFault.LoneMove(FIRST));
  }

  @Test
  void scenarioCommitsAnEntryWhileTheEntryItOverwroteIsStillBeingFsynced() {
    assertReachesCoveragePoint(
        ReplicationCoverage.COMMIT_OVER_ENTRY_IN_FORCE,
        new TimingStorm.OverwriteInForce(4_000 * MILLI));
  }

  @Test
  void writeWaitsForDiskSpace() {
    assertReachesCoveragePoint(LogCoverage.WRITE_HELD_FOR_ROOM, new TimingStorm.HeldForRoom(FIRST));
  }

  @Test
  void theFirstLeadersEntriesAreOverwritten() {
    assertReachesCoveragePoint(
        LogCoverage.TRUNCATED_FROM_THE_FIRST, new TimingStorm.FirstLeaderAlone());
  }

  @Test
  void readsExpireInReadOnlyWorkload() {
    assertReachesCoveragePoint(
        FaultMark.READS_OUTLAST_THEIR_DEADLINE, new TimingStorm.OnlyReads(4_000 * MILLI));
  }

  /// Injects the fault several times, because a single attempt produces this situation with only
  /// three seeds out of five.
  @Test
  void followerAcknowledgesAPrefixWhileItsLaterEntriesConflictWithTheLeader() {
    assertReachesCoveragePoint(
        ReplicationCoverage.MATCHED_BEFORE_OTHERS_ENTRIES,
        new TimingStorm.RepairFails(1_000 * MILLI),
        4);
  }

  @Test
  void recordsCoverageWhenOneCommandOfABatchTimesOutAndAnotherSucceeds() {
    RetriedCommandTracker calls = new RetriedCommandTracker(simulation.marks());
    SessionHeader session = new SessionHeader(3, new SessionKey(1, 2), 1, 1);
    Payload none = Payload.of(new byte[0]);
    for (long apart : new long[] {0, 1}) {
      assertThat(simulation.marks().seen()).isEmpty();
      calls.onRequests(
          List.of(
              new ClientRequest.Command(1, Names.GROUP, 5, session, none),
              new ClientRequest.Command(2, Names.GROUP, 5 + apart, session, none)));
      calls.onReply(new ClientReply.Unknown(1, "late"));
      calls.onReply(new ClientReply.Done(2, 9, none));
    }
    assertThat(simulation.marks().seen())
        .containsKey(NetworkCoverage.CALLS_OF_APART_DEADLINES.text());
  }
}
