package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.testkit.cluster.LeadershipTransferOperator;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.DiskFault;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.faults.LeadershipFault;
import io.bowline.raft.testkit.faults.NetworkFault;
import io.bowline.raft.testkit.faults.OperatorFault;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Scripted tests of failover, leadership transfer and leader stability. The election timeout is
/// one second.
class LeadershipScenariosTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  private SimulatedCluster cluster = SimulatedCluster.of(3);
  private SimulatedService<String, String> diary = serve();
  private NodeId leader = cluster.leader();

  private SimulatedService<String, String> serve() {
    SimulatedService<String, String> served =
        cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());
    served.write("first");
    cluster.letPass(ELECTION_TIMEOUT.dividedBy(2));
    return served;
  }

  private void startCluster(int nodes, long seed) {
    cluster = SimulatedCluster.of(nodes, seed);
    diary = serve();
    leader = cluster.leader();
  }

  private Duration longestGapIn(Duration time) {
    return new WriteGapMeter(cluster, diary).longestGapIn(time);
  }

  private int slot(NodeId node) {
    return cluster.cluster().slot(node);
  }

  private SimulatedNetwork network() {
    return cluster.cluster().network();
  }

  private long term() {
    return cluster.cluster().simulation().marks().newestTerm;
  }

  private List<Message> recordMessages() {
    List<Message> sent = new ArrayList<>();
    network().observe((_, _, message) -> sent.add(message));
    return sent;
  }

  private TransferOutcome transfer(NodeId to) {
    LeadershipTransferOperator.Transfer asked =
        Objects.requireNonNull(cluster.cluster().operators().transfers().request(slot(leader), to));
    cluster.await("transfer", asked::isEnded);
    return Objects.requireNonNull(asked.outcome());
  }

  private void prefer(NodeId node, int priority) {
    assertThat(cluster.change(new MemberChange.Describe(node, priority, List.of())))
        .isInstanceOf(MembershipOutcome.Done.class);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void leaderShutdownPausesWritesUnderTenthOfElectionTimeout(long seed) {
    startCluster(3, seed);

    cluster.strike(new OperatorFault.Stop(leader));

    assertThat(longestGapIn(ELECTION_TIMEOUT.dividedBy(2)))
        .isLessThan(ELECTION_TIMEOUT.dividedBy(10));
    assertThat(cluster.leader()).isNotEqualTo(leader);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void leaderShutdownWithLaggingFollowersPausesWritesBriefly(long seed) {
    startCluster(3, seed);
    cluster
        .followers()
        .forEach(
            node -> cluster.strike(new DiskFault.DiskStall(node, ELECTION_TIMEOUT.toNanos() / 25)));
    List<CompletableFuture<Outcome<String>>> pendingWrites =
        Stream.of("a", "b", "c").map(diary::submit).toList();
    cluster.letPass(ELECTION_TIMEOUT.dividedBy(100));

    cluster.strike(new OperatorFault.Stop(leader));

    assertThat(longestGapIn(ELECTION_TIMEOUT.dividedBy(2)))
        .isLessThan(ELECTION_TIMEOUT.dividedBy(10));
    assertThat(pendingWrites).allMatch(write -> write.getNow(null) instanceof Outcome.Committed);
    assertThat(cluster.leader()).isNotEqualTo(leader);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void transferTargetCrashPausesWritesAtMostTwoElectionTimeouts(long seed) {
    startCluster(5, seed);
    List<Integer> killed = new ArrayList<>();
    Simulation simulation = cluster.cluster().simulation();
    network()
        .observe((_, to, message) -> {
          if (message instanceof Message.TimeoutNow && killed.isEmpty()) {
            killed.add(to);
            simulation.world(simulation.now(), to, "dies", () -> cluster.cluster().crash(to));
          }
        });

    cluster.strike(new OperatorFault.Stop(leader));

    assertThat(longestGapIn(ELECTION_TIMEOUT))
        .isLessThanOrEqualTo(ELECTION_TIMEOUT.multipliedBy(2));
    assertThat(killed).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void leaderCrashFailsOverWithinQuarterOfElectionTimeout(long seed) {
    startCluster(3, seed);

    cluster.crash(leader);
    network().resetDeadConnections();

    assertThat(longestGapIn(ELECTION_TIMEOUT.dividedBy(2)))
        .isLessThan(ELECTION_TIMEOUT.dividedBy(4));
  }

  @Test
  void singleBrokenLinkCausesNoElection() {
    long term = term();
    int follower = slot(cluster.followers().getFirst());

    network().breakBetween(slot(leader), follower);
    network().block(slot(leader), follower, true);
    network().block(follower, slot(leader), true);
    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(5));
    network().heal();
    cluster.settle();

    assertThat(term()).isEqualTo(term);
  }

  @Test
  void followerRestartCausesNoElection() {
    long term = term();

    for (int round = 0; round < 8; round++) {
      cluster.restart(cluster.followers().get(round % 2));
      cluster.letPass(ELECTION_TIMEOUT.multipliedBy(round + 4).dividedBy(5));
    }

    cluster.settle();
    assertThat(term()).isEqualTo(term);
  }

  @Test
  void flappingFollowerCausesNoElection() {
    long term = term();
    NodeId follower = cluster.followers().getFirst();

    for (int round = 1; round <= 10; round++) {
      // Break the connection, which makes the follower suspect that the leader's process exited.
      network().breakBetween(slot(leader), slot(follower));
      cluster.strike(
          round % 2 == 0 ? Fault.isolate(follower) : new NetworkFault.HalfOpen(leader, follower));
      cluster.letPass(ELECTION_TIMEOUT.multipliedBy(round).dividedBy(4));
      cluster.heal();
      diary.write("round " + round);
      cluster.letPass(ELECTION_TIMEOUT.dividedBy(3));
    }

    assertThat(term()).isEqualTo(term);
  }

  /// A transfer must succeed although the voters still hear from the old leader (compare the bug
  /// dragonboat#223).
  @Test
  void transferTargetSkipsPreVoteAndWinsDespiteLiveLeader() {
    NodeId successor = cluster.followers().getFirst();
    long term = term();
    List<Message> sent = recordMessages();

    assertThat(transfer(successor)).isEqualTo(new TransferOutcome.Done(successor, term + 1));

    assertThat(sent).noneMatch(Message.PreVote.class::isInstance);
    assertThat(sent)
        .filteredOn(Message.RequestVote.class::isInstance)
        .isNotEmpty()
        .allMatch(ask -> ((Message.RequestVote) ask).transfer());
  }

  @Test
  void staleTimeoutNowDoesNotDisruptLaterLeader() {
    NodeId first = cluster.followers().get(0);
    NodeId second = cluster.followers().get(1);
    network().delay(slot(leader), slot(first), true);
    assertThat(transfer(first)).isInstanceOf(TransferOutcome.Unknown.class);
    assertThat(transfer(second)).isInstanceOf(TransferOutcome.Done.class);
    cluster.letPass(ELECTION_TIMEOUT);
    long term = term();

    network().delay(slot(leader), slot(first), false);
    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(2));

    assertThat(cluster.leader()).isEqualTo(second);
    assertThat(term()).isEqualTo(term);
  }

  @Test
  void transferToCrashedNodeIsRejectedAndLeaderKeepsServing() {
    NodeId dead = cluster.followers().getFirst();
    cluster.crash(dead);
    diary.write("without it");
    long term = term();

    assertThat(transfer(dead)).isInstanceOf(TransferOutcome.Refused.class);

    assertThat(longestGapIn(ELECTION_TIMEOUT.dividedBy(10)))
        .isLessThan(ELECTION_TIMEOUT.dividedBy(10));
    assertThat(term()).isEqualTo(term);
  }

  /// Nodes of equal priority must not pass leadership back and forth (compare the Apache Ratis bug
  /// RATIS-1770).
  @Test
  void leadershipDoesNotFlapBetweenEqualPriorities() {
    List<NodeId> preferred = cluster.followers();
    long term = term();
    preferred.forEach(node -> prefer(node, 5));

    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(60));

    assertThat(cluster.leader()).isEqualTo(preferred.getFirst());
    assertThat(term()).isEqualTo(term + 1);
  }

  @ParameterizedTest
  @EnumSource(names = {"CRASH_LOOP", "PAUSES", "STALLS"})
  void preferredNodeBecomesLeaderOnlyOnceHealthy(LeadershipFault.Vice vice) {
    NodeId preferred = cluster.followers().getFirst();
    long term = term();
    cluster.strike(new LeadershipFault.Prefer(preferred, 5, vice, 5 * ELECTION_TIMEOUT.toNanos()));

    for (int write = 0; write < 120; write++) {
      diary.write("x");
      cluster.letPass(ELECTION_TIMEOUT.dividedBy(4));
    }
    assertThat(term()).isEqualTo(term);

    cluster.heal();
    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(15));
    assertThat(cluster.leader()).isEqualTo(preferred);
  }

  @Test
  void leaderWithStalledDiskTransfersLeadership() {
    List<Message> sent = recordMessages();

    cluster.strike(new DiskFault.DiskStall(leader, 10 * ELECTION_TIMEOUT.toNanos()));
    CompletableFuture<Outcome<String>> write = diary.submit("waits");
    cluster.letPass(ELECTION_TIMEOUT.multipliedBy(2));

    assertLeadershipTransferred(sent);
    cluster.await("answer", write::isDone);
    assertThat(write.join()).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void leaderWithFullDiskTransfersLeadership() {
    List<Message> sent = recordMessages();

    cluster.strike(new DiskFault.DiskFull(leader));
    for (int write = 0; write < 12; write++) {
      diary.write("x".repeat(50_000));
    }

    assertLeadershipTransferred(sent);
  }

  private void assertLeadershipTransferred(List<Message> sent) {
    assertThat(cluster.cluster().leaderSlot()).isNotEqualTo(slot(leader));
    assertThat(sent)
        .anyMatch(Message.TimeoutNow.class::isInstance)
        .noneMatch(Message.PreVote.class::isInstance);
  }

  /// A slowed replica with lucky timing applies promptly, so the check must allow the transfer.
  @Test
  void slowLeaderMayGiveWayToAReplicaThatAppliesPromptly() {
    NodeId prompt = cluster.followers().getFirst();
    FaultSchedule.parse("0s for 1s EquallySlowReplicas millis=3500")
        .strikes()
        .forEach(strike -> cluster.strike(strike.fault()));
    Objects.requireNonNull(cluster.cluster().node(slot(prompt)).environment())
        .stage(NodeEnvironment.Stage.APPLY)
        .release();

    for (int i = 0; i < 10; i++) {
      diary.tryToWrite("entry " + i);
    }

    assertThat(cluster.leader()).isEqualTo(prompt);
  }
}
