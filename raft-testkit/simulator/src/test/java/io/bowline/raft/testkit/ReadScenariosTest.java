package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.faults.LeadershipFault;
import io.bowline.raft.testkit.faults.NetworkFault;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests each read mode when the leader is unreachable or has crashed. The election timeout is one
/// second.
class ReadScenariosTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  private final SimulatedCluster cluster = SimulatedCluster.of(3);
  private final SimulatedService<String, String> diary =
      cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());
  private final NodeId leader = cluster.leader();
  private final NodeId follower = cluster.followers().getFirst();

  private int slot(NodeId node) {
    return cluster.cluster().slot(node);
  }

  private long now() {
    return cluster.cluster().simulation().now();
  }

  private Outcome.Committed<String> write(String entry) {
    return (Outcome.Committed<String>) diary.tryToWrite(entry);
  }

  private Outcome<String> readAt(NodeId node, ReadMode mode) {
    return diary.at(node).tryToRead("", mode);
  }

  private static String reply(Outcome<String> outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<String>) outcome).reply();
  }

  private static Outcome.NotCommitted<String> assertRefused(
      Outcome<String> outcome, Class<? extends Refusal> why) {
    assertThat(outcome).isInstanceOf(Outcome.NotCommitted.class);
    Outcome.NotCommitted<String> not = (Outcome.NotCommitted<String>) outcome;
    assertThat(not.refusal()).isInstanceOf(why);
    return not;
  }

  private void enableLeases() {
    cluster.change(
        new MemberChange.Settings(
            ClusterSettings.withLeases(GroupSettings.defaults(), ELECTION_TIMEOUT.toNanos())));
    write("rain");
    cluster.letPass(ELECTION_TIMEOUT);
  }

  /// A follower cut off from its leader must refuse reads that need fresher data than it has
  /// (compare the bug KAFKA-20514).
  @Test
  void partitionedFollowerServesOnlyReadsThatTolerateItsStaleness() {
    Outcome.Committed<String> rain = write("rain");
    assertThat(reply(readAt(follower, ReadMode.anyMember()))).isEqualTo("rain");
    cluster.cluster().network().block(slot(follower), slot(leader), true);
    cluster.cluster().network().block(slot(leader), slot(follower), true);
    Outcome.Committed<String> sun = write("sun");

    long before = now();
    assertRefused(readAt(follower, ReadMode.anyMember()), Refusal.Unconfirmed.class);
    assertThat(now() - before).isLessThan(ELECTION_TIMEOUT.toNanos() * 12 / 10);
    assertThat(reply(readAt(follower, ReadMode.atMostOld(ELECTION_TIMEOUT.multipliedBy(5)))))
        .isEqualTo("rain");
    assertThat(readAt(follower, ReadMode.atMostOld(ELECTION_TIMEOUT)))
        .isInstanceOf(Outcome.NotCommitted.class);
    assertThat(reply(readAt(follower, ReadMode.atLeast(rain)))).isEqualTo("rain");
    assertThat(
            assertRefused(readAt(follower, ReadMode.atLeast(sun)), Refusal.NotYet.class).refusal())
        .isEqualTo(new Refusal.NotYet(sun.index(), rain.index()));

    cluster.cluster().network().heal();
    cluster.settle();
    assertThat(reply(readAt(follower, ReadMode.anyMember()))).contains("sun");
  }

  @Test
  void followerReturnsLeaderHintWhenReadIndexRequestsAreLost() {
    write("rain");
    cluster.strike(new NetworkFault.HalfOpen(follower, leader));

    assertThat(
            assertRefused(readAt(follower, ReadMode.anyMember()), Refusal.Unconfirmed.class)
                .leader())
        .isEqualTo(leader);
  }

  @Test
  void followerReadSucceedsAcrossLeaderChange() {
    write("rain");
    cluster.settle();
    cluster.crash(leader);
    cluster.cluster().network().resetDeadConnections();

    assertThat(reply(readAt(follower, ReadMode.anyMember()))).isEqualTo("rain");
  }

  @Test
  void followerAtCapacityRejectsFollowerReadAsOverloaded() {
    write("rain");

    assertRefused(readAtFollowerUntilRefused(), Refusal.Overloaded.class);
    assertRefused(followerNode().read("").join(), Refusal.NotLeader.class);
  }

  /// A client would retry here for as long as the node reports overload.
  @Test
  void followerAtCapacitySendsReadsElsewhereWhileItIsNotServing() {
    write("rain");
    cluster.isolate(follower);
    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(3));

    assertRefused(readAtFollowerUntilRefused(), Refusal.Unconfirmed.class);
    assertRefused(followerNode().read("").join(), Refusal.NotLeader.class);
  }

  /// Such a replica is unready only so that an orchestrator stops no other node.
  @Test
  void learnerWhoseLostPredecessorStillVotesReportsOverload() {
    Outcome.Committed<String> rain = write("rain");
    NodeId other = cluster.followers().get(1);
    cluster.crash(follower);
    cluster.join(follower);
    cluster.beginChange(new MemberChange.Replace(follower, follower, cluster.address(follower)));
    cluster.await("add the learner", () -> cluster.membership().members().size() == 4);
    cluster.crash(other); // The replacement now has no quorum, so it cannot finish.
    cluster.letPass(ELECTION_TIMEOUT.dividedBy(2));

    assertThat(cluster.membership().members()).hasSize(4);
    assertThat(reply(readAt(follower, ReadMode.atLeast(rain)))).isEqualTo("rain");
    assertRefused(readAtFollowerUntilRefused(), Refusal.Overloaded.class);
  }

  /// No leader answers a removed replica, and its client tries no other member while it waits.
  @Test
  void removedReplicaRefusesItsWaitingReadsAtOnce() {
    Outcome.Committed<String> rain = write("rain");
    cluster.isolate(follower);
    cluster.change(new MemberChange.Remove(follower));
    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(3));
    var awaitsLeader = followerNode().read("", ReadMode.anyMember());
    var awaitsCommit =
        followerNode().read("", new ReadMode.AtLeast(rain.founding(), rain.index() + 100));
    cluster.letPass(ELECTION_TIMEOUT.dividedBy(100));
    assertThat(awaitsLeader).isNotDone();

    cluster.heal();
    cluster.cluster().network().resetDeadConnections();
    cluster.await("refuse the reads", () -> awaitsLeader.isDone() && awaitsCommit.isDone());

    assertRefused(awaitsLeader.join(), Refusal.NotServed.class);
    assertRefused(awaitsCommit.join(), Refusal.NotServed.class);
  }

  private Outcome<String> readAtFollowerUntilRefused() {
    CompletableFuture<Outcome<String>> last;
    do {
      last = followerNode().read("", ReadMode.anyMember());
    } while (!last.isDone());
    return last.join();
  }

  @SuppressWarnings("unchecked") // The cast is safe: commands and replies are strings.
  private RaftNode<String, String> followerNode() {
    return (RaftNode<String, String>)
        Objects.requireNonNull(cluster.cluster().node(slot(follower)).node());
  }

  @Test
  void isolatedLeaderServesLeaseReadsUntilExpiry() {
    enableLeases();

    cluster.isolate(leader);

    assertThat(reply(readAt(leader, ReadMode.lease()))).isEqualTo("rain");
    write("sun");
    assertThat(readAt(leader, ReadMode.lease())).isInstanceOf(Outcome.NotCommitted.class);
  }

  @Test
  void voterStillHonoursTheLeaderLeaseThatItGrantedBeforeRestarting() {
    enableLeases();

    cluster.strike(new LeadershipFault.StartInPromise(follower));
    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(6));

    assertThat(cluster.leader()).isNotEqualTo(leader);
    assertThat(cluster.cluster().simulation().marks().seen())
        .containsKey(ReadCoverage.PROMISE_OUTLIVED_ITS_PROCESS.text());
  }

  @Test
  void detectsStaleLeaseReadWhenClockDriftExceedsBound() {
    enableLeases();
    cluster.isolate(leader);

    // Stop the leader's clock directly instead of injecting a fault. If the simulator's checks
    // knew of the stopped clock, they would tolerate the stale lease read that this test expects
    // them to report.
    cluster.cluster().node(slot(leader)).clock().suspend(20 * ELECTION_TIMEOUT.toNanos(), now());
    write("sun");

    assertThatThrownBy(() -> readAt(leader, ReadMode.lease()))
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll("LINEARIZABLE", "Lease");
  }
}
