package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.ReadMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests membership changes in a running group, with real files and an in-process network.
@Timeout(120)
class ChangingMembersTest {
  private static final NodeId N4 = NodeId.of("n4");

  @TempDir Path root;
  private RestartableClusterFixture members = new RestartableClusterFixture(Path.of("."));

  @BeforeEach
  void setUp() throws Exception {
    members = new RestartableClusterFixture(root);
    members.bootstrapWithStableLeader();
    members.commit("first");
  }

  @AfterEach
  void tearDown() {
    members.close();
  }

  private static MembershipOutcome outcome(CompletableFuture<MembershipOutcome> call) {
    return call.orTimeout(60, TimeUnit.SECONDS).join();
  }

  private static Membership assertDone(CompletableFuture<MembershipOutcome> call) {
    MembershipOutcome outcome = outcome(call);
    assertThat(outcome).isInstanceOf(Done.class);
    return ((Done) outcome).membership();
  }

  private static Member n4After(CompletableFuture<MembershipOutcome> call) {
    return Objects.requireNonNull(assertDone(call).member(N4));
  }

  private MemberStatus statusAtLeader(NodeId id) {
    return members.leader().status().join().members().stream()
        .filter(one -> one.member().id().equals(id))
        .findFirst()
        .orElseThrow();
  }

  /// A new member gets the earlier commands in a snapshot, and does not apply them.
  private void assertHasTheLeadersCount(String id) {
    long count = members.leader().read("").join().orElseThrow();
    assertThat(members.node(id).read("", ReadMode.anyMember()).join().orElseThrow())
        .isEqualTo(count);
  }

  private void awaitApplied(String id, String command) {
    await().until(() -> members.applied(id).contains(command));
  }

  @Test
  void groupKeepsServingWhenVotersAreAddedAndRemoved() throws Exception {
    members.open("n4", GroupBuilder::join);

    Membership four = assertDone(members.leader().admin().add(N4, "local:4"));

    assertThat(four.members()).hasSize(4).allMatch(m -> m.role() == Member.Role.VOTER);
    assertThat(members.tryCommit("second")).isTrue();
    awaitApplied("n4", "second");
    assertHasTheLeadersCount("n4");

    NodeId gone = NodeId.of(members.follower());
    Membership three = assertDone(members.leader().admin().remove(gone));

    assertThat(three.members()).hasSize(3).noneMatch(m -> m.id().equals(gone));
    long index = members.leader().admin().members().join().index();
    await()
        .untilAsserted(() ->
            assertThat(members.node(gone.value()).status().join().removedAt()).hasValue(index));
    assertThat(outcome(members.leader().admin().add(gone, "local:" + gone.value().substring(1))))
        .extracting("reason")
        .isEqualTo(Reason.REMOVED);
    members.open(gone.value(), GroupBuilder::resume);
    await()
        .untilAsserted(() ->
            assertThat(members.node(gone.value()).status().join().removedAt()).hasValue(index));
    members.close(gone.value());
    assertThat(members.tryCommit("third")).isTrue();
    awaitApplied("n4", "third");
  }

  @Test
  void removedLeaderStepsDown() throws Exception {
    RaftNode<String, Long> old = members.leader();
    NodeId gone = NodeId.of(members.idOf(old));

    assertThat(assertDone(old.admin().remove(gone)).members()).hasSize(2);

    members.commit("after");
    assertThat(old.isLeader()).isFalse();
  }

  @Test
  void impossibleChangeIsRefusedWithItsReason() throws Exception {
    RaftNode<String, Long> leader = members.leader();

    assertThat(outcome(leader.admin().remove(N4)))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.reason()).isEqualTo(Reason.UNKNOWN_MEMBER));
    assertThat(outcome(members.node(members.follower()).admin().remove(NodeId.of("n1"))))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.reason()).isEqualTo(Reason.NOT_LEADER));
  }

  @Test
  void nodeThatLostItsDiskIsReplacedUnderTheSameId() throws Exception {
    String lost = members.follower();
    NodeId id = NodeId.of(lost);
    String address = "local:" + lost.substring(1);
    // Restart the node on an empty directory to simulate the loss of its disk.
    members.open(lost, "empty", RestartableClusterFixture.BOOTSTRAP);
    assertThat(members.applied(lost)).isEmpty();

    members.advanceLeaderUntil(
        () -> statusAtLeader(id).trouble().orElse("").contains("another incarnation"));
    assertThat(members.leader().status().join().mayFail()).hasValue(0);
    assertThat(assertDone(members.leader().admin().replace(id, id, address)).members()).hasSize(3);
    assertThat(statusAtLeader(id).alive()).isTrue();

    assertThat(members.tryCommit("after")).isTrue();
    awaitApplied(lost, "after");
    assertHasTheLeadersCount(lost);
  }

  @Test
  void changesMemberAttributesRoleAndGroupSettings() throws Exception {
    members.open("n4", GroupBuilder::join);
    RaftAdmin admin = members.leader().admin();
    assertDone(admin.addLearner(N4, "local:4"));

    Membership described = assertDone(admin.describe(N4, 3, List.of("zone-a", "http://n4:80")));
    Membership again = assertDone(admin.describe(N4, 3, List.of("zone-a", "http://n4:80")));

    assertThat(again).as("repeating a change has no effect").isEqualTo(described);
    assertThat(described.member(N4))
        .isNotNull()
        .satisfies(n4 -> {
          assertThat(n4.role()).isEqualTo(Member.Role.LEARNER);
          assertThat(n4.priority()).isEqualTo(3);
          assertThat(n4.attributes()).containsExactly("zone-a", "http://n4:80");
        });
    assertThat(n4After(admin.promote(N4)).role()).isEqualTo(Member.Role.VOTER);
    assertThat(n4After(admin.demote(N4)).role()).isEqualTo(Member.Role.LEARNER);
    assertThat(outcome(admin.move(N4, "local:4"))).extracting("reason").isEqualTo(Reason.UNCHANGED);
    GroupSettings fewer =
        new GroupSettings(60_000_000_000L, 7, 16, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1);
    assertThat(assertDone(admin.set(fewer)).settings())
        .as("the levels stay")
        .isEqualTo(fewer.withLevels(Membership.FEATURE_LEVEL, 1));
    assertThat(
            outcome(
                admin.set(new GroupSettings(1, 7, 16, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1))))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.message()).contains("sessionLifetime"));
  }

  @Test
  void leaderReportsFollowerLag() throws Exception {
    NodeId away = NodeId.of(members.follower());
    await()
        .until(() -> statusAtLeader(away).lagEntries() == 0 && statusAtLeader(away).applied() > 0);
    assertThat(statusAtLeader(away))
        .extracting("alive", "lagBytes", "replication")
        .containsExactly(true, 0L, MemberStatus.Replication.REPLICATE);

    members.close(away.value());
    assertThat(members.tryCommit("x".repeat(200_000))).isTrue();
    members.advanceLeaderUntil(() -> !statusAtLeader(away).alive());

    assertThat(statusAtLeader(away).lagEntries()).isOne();
    // The estimate uses the average size of an entry, and each election has added a small one.
    long entries = members.leader().status().join().lastIndex();
    assertThat(statusAtLeader(away).lagBytes()).isBetween(200_000 / entries, 270_000L);
    assertThat(statusAtLeader(away).lastHeard()).isPresent();
  }

  @Test
  void refusesChangeWithInvalidArgumentsOrWrongIndex() {
    RaftAdmin admin = members.leader().admin();

    assertThat(outcome(admin.within(Duration.ZERO).withinBytes(0).add(N4, "http://n4")).toString())
        .contains("INVALID", "within=", "withinBytes=0", "address 'http://n4' of 'n4'");
    assertThat(outcome(admin.change(List.of()))).extracting("reason").isEqualTo(Reason.INVALID);
    assertThat(outcome(admin.at(99).demote(NodeId.of("n1"))))
        .isInstanceOf(MembershipOutcome.Conflict.class);
  }

  @Test
  void newNodeReplacesStoppedVoter() throws Exception {
    String old = members.follower();
    members.open("n4", GroupBuilder::join);
    members.close(old);

    Membership now = assertDone(members.leader().admin().replace(NodeId.of(old), N4, "local:4"));

    assertThat(now.members())
        .hasSize(3)
        .noneMatch(m -> m.id().value().equals(old))
        .anyMatch(m -> m.id().equals(N4) && m.role() == Member.Role.VOTER);
    assertThat(members.tryCommit("after")).isTrue();
    awaitApplied("n4", "after");
  }

  @Test
  void addRefusesExistingIdWithDifferentIncarnationOrAddress() throws Exception {
    String lost = members.follower();
    NodeId id = NodeId.of(lost);
    String address = "local:" + lost.substring(1);
    assertThat(assertDone(members.leader().admin().add(id, address)).members()).hasSize(3);
    assertIdTaken(members.leader().admin().add(id, "local:9"));

    members.open(lost, "empty", RestartableClusterFixture.BOOTSTRAP);

    await().untilAsserted(() -> assertIdTaken(members.leader().admin().add(id, address)));
  }

  private static void assertIdTaken(CompletableFuture<MembershipOutcome> call) {
    assertThat(outcome(call))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.reason()).isEqualTo(Reason.ID_TAKEN));
  }
}
