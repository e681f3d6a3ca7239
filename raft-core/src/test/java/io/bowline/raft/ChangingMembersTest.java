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

/** Tests membership changes in a running group, with real files and an in-process network. */
@Timeout(120)
class ChangingMembersTest {
  private static final NodeId N4 = NodeId.of("n4");

  @TempDir Path root;
  private ThreeMembers members = new ThreeMembers(Path.of("."));

  @BeforeEach
  void begin() throws Exception {
    members = new ThreeMembers(root);
    members.openAll(ThreeMembers.FIRST);
    members.leader();
    await().until(() -> members.anyLeaderTakes("first"));
  }

  @AfterEach
  void end() {
    members.close();
  }

  private static MembershipOutcome outcome(CompletableFuture<MembershipOutcome> call) {
    return call.orTimeout(60, TimeUnit.SECONDS).join();
  }

  private static Membership done(CompletableFuture<MembershipOutcome> call) {
    MembershipOutcome outcome = outcome(call);
    assertThat(outcome).isInstanceOf(Done.class);
    return ((Done) outcome).membership();
  }

  private static Member fourth(CompletableFuture<MembershipOutcome> call) {
    return Objects.requireNonNull(done(call).member(N4));
  }

  private MemberStatus seen(NodeId id) {
    return members.leader().status().join().members().stream()
        .filter(one -> one.member().id().equals(id))
        .findFirst()
        .orElseThrow();
  }

  private void hasApplied(String id, String command) {
    await().atMost(Duration.ofSeconds(20)).until(() -> members.applied(id).contains(command));
  }

  @Test
  void aFourthNodeIsAddedAndAVoterGoes() throws Exception {
    members.open("n4", GroupBuilder::join);

    Membership four = done(members.leader().admin().add(N4, "local:4"));

    assertThat(four.members()).hasSize(4).allMatch(m -> m.role() == Member.Role.VOTER);
    assertThat(members.anyLeaderTakes("second")).isTrue();
    hasApplied("n4", "first");
    hasApplied("n4", "second");

    NodeId gone = NodeId.of(members.follower());
    Membership three = done(members.leader().admin().remove(gone));

    assertThat(three.members()).hasSize(3).noneMatch(m -> m.id().equals(gone));
    long index = members.leader().admin().members().join().index();
    await()
        .untilAsserted(
            () ->
                assertThat(members.node(gone.value()).status().join().removedAt()).hasValue(index));
    assertThat(outcome(members.leader().admin().add(gone, "local:" + gone.value().substring(1))))
        .extracting("reason")
        .isEqualTo(Reason.REMOVED);
    members.open(gone.value(), GroupBuilder::resume);
    await()
        .untilAsserted(
            () ->
                assertThat(members.node(gone.value()).status().join().removedAt()).hasValue(index));
    members.close(gone.value());
    assertThat(members.anyLeaderTakes("third")).isTrue();
    hasApplied("n4", "third");
  }

  @Test
  void aLeaderThatIsRemovedMakesRoom() throws Exception {
    RaftNode<String, Long> old = members.leader();
    NodeId gone = NodeId.of(members.idOf(old));

    assertThat(done(old.admin().remove(gone)).members()).hasSize(2);

    await().atMost(Duration.ofSeconds(20)).until(() -> members.anyLeaderTakes("after"));
    assertThat(old.isLeader()).isFalse();
  }

  @Test
  void aWishThatCannotBeIsRefusedByName() throws Exception {
    RaftNode<String, Long> leader = members.leader();

    assertThat(outcome(leader.admin().remove(N4)))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.reason()).isEqualTo(Reason.UNKNOWN_MEMBER));
    assertThat(outcome(members.node(members.follower()).admin().remove(NodeId.of("n1"))))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.reason()).isEqualTo(Reason.NOT_LEADER));
  }

  @Test
  void aNodeWhoseDiskWasLostIsBackUnderItsOwnId() throws Exception {
    String lost = members.follower();
    NodeId id = NodeId.of(lost);
    String address = "local:" + lost.substring(1);
    members.open(lost, "empty", ThreeMembers.FIRST); // a new incarnation
    assertThat(members.applied(lost)).isEmpty();

    await().until(() -> seen(id).trouble().orElse("").contains("another incarnation"));
    assertThat(members.leader().status().join().mayFail()).hasValue(0);
    assertThat(done(members.leader().admin().replace(id, id, address)).members()).hasSize(3);
    assertThat(seen(id).alive()).isTrue();

    assertThat(members.anyLeaderTakes("after")).isTrue();
    hasApplied(lost, "first");
    hasApplied(lost, "after");
  }

  @Test
  void whatIsToldOfAMemberAndItsPartChange() throws Exception {
    members.open("n4", GroupBuilder::join);
    RaftAdmin admin = members.leader().admin();
    done(admin.addLearner(N4, "local:4"));

    Membership described = done(admin.describe(N4, 3, List.of("zone-a", "http://n4:80")));
    Membership again = done(admin.describe(N4, 3, List.of("zone-a", "http://n4:80")));

    assertThat(again).as("repeating a change has no effect").isEqualTo(described);
    assertThat(described.member(N4))
        .isNotNull()
        .satisfies(
            n4 -> {
              assertThat(n4.role()).isEqualTo(Member.Role.LEARNER);
              assertThat(n4.priority()).isEqualTo(3);
              assertThat(n4.attributes()).containsExactly("zone-a", "http://n4:80");
            });
    assertThat(fourth(admin.promote(N4)).role()).isEqualTo(Member.Role.VOTER);
    assertThat(fourth(admin.demote(N4)).role()).isEqualTo(Member.Role.LEARNER);
    assertThat(outcome(admin.move(N4, "local:4"))).extracting("reason").isEqualTo(Reason.UNCHANGED);
    GroupSettings fewer = new GroupSettings(60_000_000_000L, 7, 16, 0, 1);
    assertThat(done(admin.set(fewer)).settings()).isEqualTo(fewer);
    assertThat(outcome(admin.set(new GroupSettings(1, 7, 16, 0, 1))))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.message()).contains("sessionLifetime"));
  }

  @Test
  void aLeaderShowsHowFarAMemberLags() throws Exception {
    NodeId away = NodeId.of(members.follower());
    await().until(() -> seen(away).lagEntries() == 0 && seen(away).applied() > 0);
    assertThat(seen(away))
        .extracting("alive", "lagBytes", "replication")
        .containsExactly(true, 0L, MemberStatus.Replication.REPLICATE);

    members.close(away.value());
    assertThat(members.anyLeaderTakes("x".repeat(200_000))).isTrue();
    await().until(() -> !seen(away).alive());

    assertThat(seen(away).lagEntries()).isOne();
    assertThat(seen(away).lagBytes()).isBetween(60_000L, 270_000L);
    assertThat(seen(away).lastHeard()).isPresent();
  }

  @Test
  void aWishIsCheckedBeforeItIsAsked() {
    RaftAdmin admin = members.leader().admin();

    assertThat(outcome(admin.within(Duration.ZERO).withinBytes(0).add(N4, "http://n4")).toString())
        .contains("INVALID", "within=", "withinBytes=0", "address 'http://n4' of 'n4'");
    assertThat(outcome(admin.change(List.of()))).extracting("reason").isEqualTo(Reason.INVALID);
    assertThat(outcome(admin.at(99).demote(NodeId.of("n1"))))
        .isInstanceOf(MembershipOutcome.Conflict.class);
  }

  @Test
  void oneTakesThePlaceOfAnother() throws Exception {
    String old = members.follower();
    members.open("n4", GroupBuilder::join);
    members.close(old);

    Membership now = done(members.leader().admin().replace(NodeId.of(old), N4, "local:4"));

    assertThat(now.members())
        .hasSize(3)
        .noneMatch(m -> m.id().value().equals(old))
        .anyMatch(m -> m.id().equals(N4) && m.role() == Member.Role.VOTER);
    assertThat(members.anyLeaderTakes("after")).isTrue();
    hasApplied("n4", "after");
  }

  @Test
  void anotherDirectoryOrAddressUnderAMembersIdIsNotCalledAdded() throws Exception {
    String lost = members.follower();
    NodeId id = NodeId.of(lost);
    String address = "local:" + lost.substring(1);
    assertThat(done(members.leader().admin().add(id, address)).members()).hasSize(3);
    isTaken(members.leader().admin().add(id, "local:9"));

    members.open(lost, "empty", ThreeMembers.FIRST);

    await().untilAsserted(() -> isTaken(members.leader().admin().add(id, address)));
  }

  private static void isTaken(CompletableFuture<MembershipOutcome> call) {
    assertThat(outcome(call))
        .isInstanceOfSatisfying(
            Refused.class, no -> assertThat(no.reason()).isEqualTo(Reason.ID_TAKEN));
  }
}
