package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MemberChange.AddLearner;
import io.bowline.raft.model.MemberChange.AddVoter;
import io.bowline.raft.model.MemberChange.Demote;
import io.bowline.raft.model.MemberChange.Move;
import io.bowline.raft.model.MemberChange.Promote;
import io.bowline.raft.model.MemberChange.Remove;
import io.bowline.raft.model.MemberChange.RemoveLearner;
import io.bowline.raft.model.MemberChange.Replace;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.faults.DiskFault;
import io.bowline.raft.testkit.faults.NetworkFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Scripted tests for membership bugs found in other Raft implementations (docs/development.md).
/// The simulator also checks its invariants at every step.
class MembershipScenariosTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N4 = NodeId.of("n4");
  private static final NodeId N5 = NodeId.of("n5");
  private static final NodeId N6 = NodeId.of("n6");

  private SimulatedCluster cluster = SimulatedCluster.of(3);
  private @Nullable SimulatedService<String, String> diary;

  private void startGroup(int voters) {
    cluster = SimulatedCluster.of(voters).withSpares(2);
    diary = cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());
    diary.write("sun");
    cluster.settle();
  }

  private void assertAcceptsWrites() {
    assertThat(Objects.requireNonNull(diary).write("rain")).endsWith("rain");
  }

  private SimulatedNode machine(NodeId id) {
    return cluster.cluster().node(Names.slot(id));
  }

  private AddVoter add(NodeId id) {
    return new AddVoter(id, cluster.address(id));
  }

  private Replace replace(NodeId old, NodeId id) {
    return new Replace(old, id, cluster.address(id));
  }

  private void assertChangeSucceeds(MemberChange... changes) {
    assertThat(cluster.change(changes)).isInstanceOf(Done.class);
  }

  private static void assertRefused(MembershipOutcome outcome, Reason reason) {
    assertThat(outcome)
        .isInstanceOfSatisfying(Refused.class, no -> assertThat(no.reason()).isEqualTo(reason));
  }

  private List<NodeId> voters() {
    assertThat(cluster.membership().isJoint()).isFalse();
    return ReferenceQuorum.incoming(cluster.membership()).stream().map(Member::id).toList();
  }

  private long term() {
    return cluster.cluster().simulation().marks().newestTerm;
  }

  /// Advances time until `count` more membership entries are appended. The last is not yet
  /// committed.
  private void awaitMembershipEntries(int count) {
    List<MembershipAt> seen = new ArrayList<>();
    cluster.cluster().protocol().members().watch(seen::add);
    cluster.await("append " + count + " memberships", () -> seen.size() >= count);
  }

  private NodeStatus status(NodeId id) {
    RaftNode<?, ?> node = Objects.requireNonNull(machine(id).node());
    List<CompletableFuture<NodeStatus>> asked = new ArrayList<>();
    cluster.cluster().simulation().run(() -> asked.add(node.status()));
    cluster.await("report the node's status", asked.getFirst()::isDone);
    return asked.getFirst().join();
  }

  private void assertReportsRemoval(NodeId id) {
    assertThat(status(id).removedAt())
        .hasValue(cluster.cluster().protocol().bootstrap().removedAt(Names.slot(id)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void singleVoterKeepsServingWhenNewVoterIsUnreachable(boolean runs) {
    startGroup(1);
    if (runs) {
      cluster.join(N2);
      cluster.isolate(N2);
    }

    assertRefused(cluster.change(add(N2)), Reason.NOT_REACHED);

    assertThat(cluster.membership().members()).hasSize(1);
    assertAcceptsWrites();
  }

  @Test
  void stalledLearnerCannotBePromotedButCanBeRemoved() {
    startGroup(1);
    cluster.join(N2);
    assertChangeSucceeds(new AddLearner(N2, cluster.address(N2)));
    cluster.settle();
    cluster.strike(new DiskFault.DiskStall(N2, Duration.ofMinutes(1).toNanos()));
    assertAcceptsWrites();
    cluster.letPass(Duration.ofSeconds(3));

    assertRefused(cluster.change(new Promote(N2)), Reason.NOT_CAUGHT_UP);

    assertAcceptsWrites();
    assertChangeSucceeds(new RemoveLearner(N2));
    assertThat(cluster.membership().members()).hasSize(1);
  }

  @Test
  void secondVoterCrashDuringPromotionBlocksWritesUntilRestart() {
    startGroup(1);
    cluster.join(N2);
    OperatorRequest request = cluster.beginChange(add(N2));
    awaitMembershipEntries(2);

    cluster.crash(N2);
    assertThat(Objects.requireNonNull(diary).tryToWrite("snow"))
        .isNotInstanceOf(Outcome.Committed.class);
    cluster.heal();

    assertThat(cluster.awaitOutcome(request)).isInstanceOf(Done.class);
    assertThat(voters()).containsExactly(N1, N2);
    assertAcceptsWrites();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, false", "3, false", "1, true", "2, true", "3, true"})
  void replacingDeadVoterOfFiveToleratesSecondCrashAtAnyStep(int step, boolean leader) {
    startGroup(5);
    NodeId dead = cluster.followers().get(0);
    NodeId second = leader ? cluster.leader() : cluster.followers().get(1);
    cluster.crash(dead);
    cluster.join(N6);
    OperatorRequest request = cluster.beginChange(replace(dead, N6));
    awaitMembershipEntries(step);

    cluster.crash(second);

    assertAcceptsWrites();
    assertThat(cluster.awaitOutcome(request)).isInstanceOf(Done.class);
    assertThat(voters()).hasSize(5).contains(N6).doesNotContain(dead);
  }

  @Test
  void learnerKeepsRoleAfterAddressChangeAndCanBePromoted() {
    startGroup(3);
    cluster.join(N4);
    assertChangeSucceeds(new AddLearner(N4, cluster.address(N4)));

    assertChangeSucceeds(new Move(N4, Names.alias(3)));
    assertThat(voters()).doesNotContain(N4);

    assertChangeSucceeds(new Promote(N4));
    assertThat(voters()).contains(N4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void removedNodeCanRejoinOnlyWithANewDataDirectoryIdentity(boolean restarts) {
    startGroup(3);
    NodeId removed = cluster.followers().getFirst();
    assertChangeSucceeds(new Remove(removed));
    if (restarts) {
      cluster.restart(removed);
    }

    assertRefused(cluster.change(add(removed)), Reason.REMOVED);

    cluster.join(removed);
    assertAcceptsWrites();
    assertChangeSucceeds(add(removed));
    cluster.settle();
    assertThat(Objects.requireNonNull(diary).copies("")).hasSize(3).containsOnly("sun rain");
  }

  @Test
  void removedNodeReportsRemovalAfterEveryRestart() {
    startGroup(3);
    NodeId removed = cluster.followers().getFirst();
    assertChangeSucceeds(new Remove(removed));
    Membership without = cluster.membership();
    long term = term();

    for (int start = 0; start < 20; start++) {
      cluster.restart(removed);
      cluster.letPass(Duration.ofSeconds(1));
      assertReportsRemoval(removed);
    }

    assertThat(cluster.membership()).isEqualTo(without);
    assertThat(term()).isEqualTo(term);
  }

  @Test
  void nodeCountsTowardsQuorumAfterItsRemovalIsOverwritten() {
    startGroup(3);
    NodeId old = cluster.leader();
    NodeId target = cluster.followers().getFirst();
    cluster.isolate(old);
    RequestedMembershipChange change =
        new RequestedMembershipChange(
            List.of(new Remove(target)), cluster.membership(), 0, true, 0);
    cluster.cluster().operators().submit(change, Duration.ofSeconds(1)).submitOnce();
    awaitMembershipEntries(1);
    assertAcceptsWrites();
    cluster.heal();
    cluster.settle();

    cluster.crash(
        cluster.nodes().stream()
            .filter(id -> !id.equals(old) && !id.equals(target))
            .findFirst()
            .orElseThrow());

    assertAcceptsWrites();
    assertThat(status(target).removedAt()).isEmpty();
  }

  @Test
  void nodesRemovedWhileDownLearnOfRemovalAndElectNoLeader() {
    startGroup(5);
    List<NodeId> others = cluster.followers();
    List<NodeId> removed = others.subList(0, 2);
    removed.forEach(cluster::crash);
    assertChangeSucceeds(new Remove(removed.get(0)), new Remove(removed.get(1)));
    cluster.letPass(Duration.ofSeconds(1));
    long term = term();

    cluster.strike(new NetworkFault.Partition(new TreeSet<>(others.subList(0, 3)), true, true));
    removed.forEach(cluster::restart);
    cluster.letPass(Duration.ofSeconds(10));

    removed.forEach(this::assertReportsRemoval);
    cluster.heal();
    assertAcceptsWrites();
    assertThat(term()).isEqualTo(term);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void joiningNodeThatCrashesAtAnyStepCanBeReplaced(int step) {
    startGroup(3);
    NodeId old = cluster.followers().getFirst();
    cluster.join(N4);
    OperatorRequest request = cluster.beginChange(replace(old, N4));
    awaitMembershipEntries(step);
    cluster.crash(N4);
    MembershipOutcome first = cluster.awaitOutcome(request);
    cluster.join(N5);

    if (step == 1) {
      assertRefused(first, Reason.NOT_CAUGHT_UP);
      assertChangeSucceeds(new RemoveLearner(N4), replace(old, N5));
    } else {
      assertThat(first).isInstanceOf(Done.class);
      assertChangeSucceeds(replace(N4, N5));
    }

    assertThat(cluster.membership().members()).hasSize(3);
    assertThat(voters()).contains(N5).doesNotContain(old, N4);
    assertAcceptsWrites();
  }

  @ParameterizedTest
  @CsvSource({
    "ADD, 1",
    "ADD, 2",
    "ADD, 3",
    "REPLACE, 1",
    "REPLACE, 2",
    "REPLACE, 3",
    "REPLACE_SAME_ID, 1",
    "REPLACE_SAME_ID, 2",
    "REPLACE_SAME_ID, 3",
    "REMOVE, 1",
    "REMOVE, 2"
  })
  void changeCompletesExactlyOnceAfterLeaderCrashAtAnyStep(MembershipChangeKind kind, int step) {
    startGroup(3);
    NodeId leader = cluster.leader();
    NodeId other = cluster.followers().getFirst();
    NodeId node =
        kind == MembershipChangeKind.ADD || kind == MembershipChangeKind.REPLACE ? N4 : other;
    if (kind != MembershipChangeKind.REMOVE) {
      cluster.join(node);
    }
    OperatorRequest request =
        cluster.beginChange(
            kind == MembershipChangeKind.ADD
                ? add(node)
                : kind == MembershipChangeKind.REMOVE ? new Remove(node) : replace(other, node));
    awaitMembershipEntries(step);
    cluster.letPass(Duration.ofMillis(1));

    cluster.restart(leader);
    cluster.restart(node);

    assertThat(cluster.awaitOutcome(request)).isInstanceOf(Done.class);
    assertThat(voters())
        .hasSize(
            kind == MembershipChangeKind.ADD ? 4 : kind == MembershipChangeKind.REMOVE ? 2 : 3);
    assertThat(cluster.membership().members()).hasSameSizeAs(voters());
    assertThat(cluster.membership().removed()).hasSize(kind == MembershipChangeKind.ADD ? 0 : 1);
    assertAcceptsWrites();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, false", "1, true", "2, true"})
  void leaderOfTwoVotersCanRestartDuringItsOwnRemovalOrDemotion(int step, boolean stays) {
    startGroup(2);
    NodeId leader = cluster.leader();
    NodeId other = cluster.followers().getFirst();
    OperatorRequest request = cluster.beginChange(stays ? new Demote(leader) : new Remove(leader));
    awaitMembershipEntries(step);
    cluster.isolate(leader);
    cluster.letPass(Duration.ofMillis(50));

    cluster.restart(leader);
    cluster.heal();

    assertThat(cluster.awaitOutcome(request)).isInstanceOf(Done.class);
    assertThat(voters()).containsExactly(other);
    assertAcceptsWrites();
  }

  @Test
  void offlineNodeCatchesUpAfterAllPeersAreReplaced() {
    startGroup(3);
    NodeId away = cluster.followers().get(0);
    List<NodeId> others = List.of(cluster.followers().get(1), cluster.leader());
    cluster.crash(away);
    cluster.join(N4);
    cluster.join(N5);
    assertChangeSucceeds(replace(others.get(0), N4));
    assertChangeSucceeds(replace(others.get(1), N5));
    others.forEach(cluster::crash);

    cluster.restart(away);
    cluster.settle();
    cluster.crash(N4);

    assertAcceptsWrites();
  }
}
