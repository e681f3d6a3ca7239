package io.bowline.raft.testkit.checks.leader;

import static io.bowline.raft.model.Member.Role.DEMOTING;
import static io.bowline.raft.model.Member.Role.JOINING;
import static io.bowline.raft.model.Member.Role.LEARNER;
import static io.bowline.raft.model.Member.Role.LEAVING;
import static io.bowline.raft.model.Member.Role.VOTER;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Removal;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.checks.safety.CheckerFixture;
import io.bowline.raft.testkit.checks.safety.VoteTally;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Simulates deliberately wrong membership changes and expects the corresponding check to fail. The
/// group consists of n1 (the leader), n2 and n3.
class MembershipChangeChecksTest {
  private static final NodeId N2 = Names.id(1);
  private static final NodeId N3 = Names.id(2);

  private final CheckerFixture group = new CheckerFixture(3);
  private final Membership initial = group.record();
  private final LeaderStepDownChecks contact;
  private final MembershipChangeChecks checks;
  private long last = 1;

  MembershipChangeChecksTest() {
    ConfiguredNodeLimits[] bounds = new ConfiguredNodeLimits[3];
    Arrays.fill(bounds, NodeSettings.faultFree().bounds());
    contact = new LeaderStepDownChecks(group.simulation, group.protocol, bounds);
    checks = new MembershipChangeChecks(group.simulation, group.protocol, contact, bounds);
    group.makeLeader(0, 1);
    for (int slot = 0; slot < 3; slot++) {
      group.on(slot).vote(1, 0);
      group.on(slot).append(1, 1, 1);
    }
    group.protocol.committed(0, 1);
  }

  /// Returns the initial members with the given roles, omitting members for which no role is given.
  private Membership withRoles(Role... roles) {
    return new Membership(
        IntStream.range(0, roles.length)
            .mapToObj(slot -> initial.members().get(slot).as(roles[slot]))
            .toList(),
        initial.settings());
  }

  private Membership withoutN3(long removedAt) {
    Removal removal =
        new Removal(Objects.requireNonNull(initial.members().get(2).incarnation()), removedAt);
    return new Membership(
        withRoles(VOTER, VOTER).members(), initial.settings(), List.of(removal), Origin.NONE);
  }

  private static Membership with(Membership membership, int slot, UnaryOperator<Member> edit) {
    List<Member> members = new ArrayList<>(membership.members());
    members.set(slot, edit.apply(members.get(slot)));
    return new Membership(members, membership.settings());
  }

  private void append(Membership next, int... slots) {
    last++;
    IntStream.of(slots)
        .forEach(slot -> group.on(slot).append(CheckerFixture.membershipEntry(last, 1, next)));
  }

  private void commit(Membership next) {
    append(next, 0, 1, 2);
    group.protocol.committed(0, last);
  }

  private RequestedMembershipChange request(MemberChange change, long readIndex) {
    return request(change, readIndex, false);
  }

  private RequestedMembershipChange request(MemberChange change, long readIndex, boolean forced) {
    RequestedMembershipChange request =
        new RequestedMembershipChange(
            List.of(change), initial, readIndex, forced, group.simulation.now());
    checks.forbidUnrequestedChanges();
    checks.onRequested(request);
    request.recordSentTo(0);
    return request;
  }

  private void receiveReplyFrom(int slot) {
    contact.received(
        slot, 0, false, new Message.HeartbeatReply(Names.id(slot), 1, 1, 1, 0, false, 0, false));
  }

  // Tests of which memberships may follow each other.

  @Test
  void detectsVoterChangeWithoutJointConfiguration() {
    assertViolation("LEGAL_CHANGE", () -> append(withRoles(VOTER, VOTER, LEARNER), 0));
  }

  @Test
  void detectsWrongSuccessorOfJointConfiguration() {
    commit(withRoles(VOTER, VOTER, DEMOTING));

    assertViolation("LEGAL_CHANGE", () -> append(withRoles(VOTER, VOTER, VOTER), 0));
  }

  @Test
  void detectsMemberRemovalRecordedWithTheWrongLogIndex() {
    commit(withRoles(VOTER, VOTER, LEAVING));

    assertViolation("LEGAL_CHANGE", () -> append(withoutN3(2), 0));
  }

  @Test
  void detectsReturnOfRemovedReplica() {
    commit(withRoles(VOTER, VOTER, LEAVING));
    commit(withoutN3(3));
    Membership again =
        new Membership(
            withRoles(VOTER, VOTER, LEARNER).members(),
            initial.settings(),
            withoutN3(3).removed(),
            Origin.NONE);

    assertViolation("LEGAL_CHANGE", () -> append(again, 0));
  }

  @Test
  void detectsDuplicateAddress() {
    assertViolation(
        "LEGAL_CHANGE", () -> append(with(initial, 1, member -> member.at(Names.address(2))), 0));
  }

  // Tests of quorums during a membership change.

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aJointConfigurationIsCommittedByBothMajorities(int lacking) {
    Membership joint =
        lacking == 0 ? withRoles(VOTER, DEMOTING, DEMOTING) : withRoles(VOTER, VOTER, DEMOTING);
    append(joint, lacking == 0 ? new int[] {0} : new int[] {0, 2});

    assertViolation("COMMITTED_ON_QUORUM", () -> group.protocol.committed(0, 2));
    group.on(1).append(CheckerFixture.membershipEntry(2, 1, joint));
    group.protocol.committed(0, 2);
  }

  @Test
  void jointElectionRequiresBothMajorities() {
    commit(withRoles(VOTER, VOTER, LEAVING));
    VoteTally votes = group.protocol.elections().votes();
    votes.onCampaign(0, 2);
    votes.granted(2, 0, 2);
    votes.onVoteReceived(2, 0, 2);

    assertViolation("ELECTED_BY_QUORUM", () -> votes.requireQuorum(0, 2));
    votes.granted(1, 0, 2);
    votes.onVoteReceived(1, 0, 2);
    votes.requireQuorum(0, 2);
  }

  @Test
  void learnerReplyDoesNotConfirmRead() {
    commit(withRoles(VOTER, VOTER, DEMOTING));
    commit(withRoles(VOTER, VOTER, LEARNER));
    group.simulation.run(Duration.ofSeconds(1));
    receiveReplyFrom(2);

    assertViolation("READ_CONFIRMED", () -> contact.checkRead(0, group.simulation.now()));
    receiveReplyFrom(1);
    contact.checkRead(0, group.simulation.now());
  }

  // Tests that changes and outcomes match the operator's requests.

  @Test
  void detectsUnrequestedChange() {
    request(new MemberChange.Move(N2, "there:1"), 0);
    Membership moved = with(initial, 1, member -> member.at("there:1"));
    commit(moved);

    assertViolation(
        "CHANGE_IS_WISHED",
        () -> append(with(moved, 1, member -> member.described(7, List.of())), 0));
  }

  @Test
  void detectsMembershipEntryAppendedAfterItsRequestFinished() {
    request(new MemberChange.Demote(N3), 0).end();

    assertViolation("CHANGE_IS_WISHED", () -> append(withRoles(VOTER, VOTER, DEMOTING), 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void learnerMayBeWrittenLateOnlyIfItsRequestWasAbandoned(boolean abandoned) {
    Member learner =
        Member.voter(Names.id(3), "there:1").withIncarnation(new Incarnation(4, 4)).as(LEARNER);
    List<Member> members = new ArrayList<>(initial.members());
    members.add(learner);
    Membership next = new Membership(members, initial.settings());
    RequestedMembershipChange request =
        request(new MemberChange.AddVoter(learner.id(), "there:1"), 0);
    request.end();

    if (abandoned) {
      request.abandon();
      assertThatCode(() -> append(next, 0)).doesNotThrowAnyException();
    } else {
      assertViolation("CHANGE_IS_WISHED", () -> append(next, 0));
    }
  }

  @Test
  void requestBasedOnOldMembershipMustConflict() {
    request(new MemberChange.Move(N2, "there:1"), 0);
    RequestedMembershipChange late = request(new MemberChange.Move(N3, "here:1"), 0);
    Membership moved = with(initial, 1, member -> member.at("there:1"));
    commit(moved);

    checks.checkOutcome(late, new Conflict(2, moved));
    assertViolation(
        "COMPARE_AND_SET", () -> append(with(moved, 2, member -> member.at("here:1")), 0));
  }

  @Test
  void detectsConflictReportedWhenOnlyTheRequestItselfChangedTheMembership() {
    RequestedMembershipChange request = request(new MemberChange.Demote(N3), 0);
    commit(withRoles(VOTER, VOTER, DEMOTING));

    assertViolation(
        "CONFLICT_IS_TRUE",
        () -> checks.checkOutcome(request, new Conflict(2, withRoles(VOTER, VOTER, DEMOTING))));
  }

  @Test
  void changeReportedAsDoneMustBeCommittedAndMatchTheRequest() {
    RequestedMembershipChange request = request(new MemberChange.Demote(N3), 0);
    Membership demoted = withRoles(VOTER, VOTER, LEARNER);
    commit(withRoles(VOTER, VOTER, DEMOTING));
    append(demoted, 0, 1);

    assertViolation("DONE_IS_TRUE", () -> checks.checkOutcome(request, new Done(0, initial)));
    assertViolation("DONE_IS_TRUE", () -> checks.checkOutcome(request, new Done(3, demoted)));
    group.protocol.committed(0, 3);
    checks.checkOutcome(request, new Done(3, demoted));
  }

  @Test
  void detectsChangeReportedAsRefusedAlthoughItIsInTheLog() {
    RequestedMembershipChange request = request(new MemberChange.Demote(N3), 0);
    Refused cancelled = new Refused(Reason.CANCELLED, "it was cancelled");
    checks.checkOutcome(request, cancelled);
    append(withRoles(VOTER, VOTER, DEMOTING), 0);

    assertViolation("REFUSAL_IS_TRUE", () -> checks.checkOutcome(request, cancelled));
  }

  @Test
  void reportedRemovalMustMatchCommittedEntry() {
    commit(withRoles(VOTER, VOTER, LEAVING));
    append(withoutN3(3), 0, 1);

    assertViolation("REMOVED_BY_PROOF", () -> checks.checkRemoval(2, 3));
    group.protocol.committed(0, 3);
    assertViolation("REMOVED_BY_PROOF", () -> checks.checkRemoval(2, 2));
    checks.checkRemoval(2, 3);
  }

  // Tests that a change keeps the group available.

  /// Makes n3 a learner that lacks an entry committed long ago.
  private void createLaggingLearner() {
    commit(withRoles(VOTER, VOTER, DEMOTING));
    commit(withRoles(VOTER, VOTER, LEARNER));
    last++;
    group.on(0).append(last, 1, 1);
    group.on(1).append(last, 1, 1);
    group.protocol.committed(0, last);
    checks.sampleCommitIndex();
    group.simulation.run(Duration.ofSeconds(5));
    receiveReplyFrom(1);
    receiveReplyFrom(2);
  }

  @Test
  void detectsPromotionOfLaggingLearner() {
    createLaggingLearner();
    request(new MemberChange.Promote(N3), 3);

    assertViolation("PROMOTED_CAUGHT_UP", () -> append(withRoles(VOTER, VOTER, JOINING), 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void allowsPromotionWhenCaughtUpOrForced(boolean forced) {
    createLaggingLearner();
    if (!forced) {
      group.on(2).append(last, 1, 1);
    }
    request(new MemberChange.Promote(N3), 3, forced);

    assertThatCode(() -> append(withRoles(VOTER, VOTER, JOINING), 0)).doesNotThrowAnyException();
  }

  @Test
  void detectsVoterChangeWhenAMajorityOfTheNewVotersIsUnreachable() {
    group.simulation.run(Duration.ofSeconds(5));
    receiveReplyFrom(2);
    request(new MemberChange.Remove(N3), 0);

    assertViolation("NEW_QUORUM_LIVES", () -> append(withRoles(VOTER, VOTER, LEAVING), 0));
  }
}
