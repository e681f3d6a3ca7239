package io.bowline.raft.testkit.checks;

import static io.bowline.raft.model.Member.Role.DEMOTING;
import static io.bowline.raft.model.Member.Role.JOINING;
import static io.bowline.raft.model.Member.Role.LEARNER;
import static io.bowline.raft.model.Member.Role.LEAVING;
import static io.bowline.raft.model.Member.Role.VOTER;
import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Removal;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.NodeSettings;
import io.bowline.raft.testkit.simulation.Names;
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

/** Violates each membership change check in a group of n1 (the leader), n2 and n3. */
class MembershipChangeChecksTest {
  private static final NodeId N2 = Names.id(1);
  private static final NodeId N3 = Names.id(2);

  private final GhostGroup group = new GhostGroup(3);
  private final Membership founding = group.record();
  private final LeaderStepDownChecks contact;
  private final MembershipChangeChecks checks;
  private long last = 1;

  MembershipChangeChecksTest() {
    ConfiguredNodeLimits[] bounds = new ConfiguredNodeLimits[3];
    Arrays.fill(bounds, NodeSettings.calm().bounds());
    contact = new LeaderStepDownChecks(group.simulation, group.protocol, bounds);
    checks = new MembershipChangeChecks(group.simulation, group.protocol, contact, bounds);
    group.leads(0, 1);
    for (int slot = 0; slot < 3; slot++) {
      group.on(slot).votes(1, 0);
      group.on(slot).appends(1, 1, 1);
    }
    group.protocol.committed(0, 1);
  }

  /**
   * Returns the initial members with the given roles, omitting members for which no role is given.
   */
  private Membership as(Role... roles) {
    return new Membership(
        IntStream.range(0, roles.length)
            .mapToObj(slot -> founding.members().get(slot).as(roles[slot]))
            .toList(),
        founding.settings());
  }

  private Membership withoutN3(long removedAt) {
    Removal removal =
        new Removal(Objects.requireNonNull(founding.members().get(2).incarnation()), removedAt);
    return new Membership(
        as(VOTER, VOTER).members(), founding.settings(), List.of(removal), Origin.NONE);
  }

  private static Membership with(Membership membership, int slot, UnaryOperator<Member> edit) {
    List<Member> members = new ArrayList<>(membership.members());
    members.set(slot, edit.apply(members.get(slot)));
    return new Membership(members, membership.settings());
  }

  private void appends(Membership next, int... slots) {
    last++;
    IntStream.of(slots)
        .forEach(slot -> group.on(slot).appends(GhostGroup.membershipEntry(last, 1, next)));
  }

  private void commits(Membership next) {
    appends(next, 0, 1, 2);
    group.protocol.committed(0, last);
  }

  private RequestedMembershipChange wish(MemberChange change, long readIndex) {
    return wish(change, readIndex, false);
  }

  private RequestedMembershipChange wish(MemberChange change, long readIndex, boolean forced) {
    RequestedMembershipChange wish =
        new RequestedMembershipChange(
            List.of(change), founding, readIndex, forced, group.simulation.now());
    checks.knowsAllWishes();
    checks.asked(wish);
    wish.askOf(0);
    return wish;
  }

  private void answers(int slot) {
    contact.received(slot, 0, false, new Message.HeartbeatReply(Names.id(slot), 1, 1, 1));
  }

  // Legal transitions.

  @Test
  void votersChangeByWayOfAJointConfigurationOnly() {
    assertSeen("LEGAL_CHANGE", () -> appends(as(VOTER, VOTER, LEARNER), 0));
  }

  @Test
  void aJointConfigurationIsFollowedByWhatItLeadsTo() {
    commits(as(VOTER, VOTER, DEMOTING));

    assertSeen("LEGAL_CHANGE", () -> appends(as(VOTER, VOTER, VOTER), 0));
  }

  @Test
  void aRemovalIsNotedWithItsIndex() {
    commits(as(VOTER, VOTER, LEAVING));

    assertSeen("LEGAL_CHANGE", () -> appends(withoutN3(2), 0));
  }

  @Test
  void aRemovedDirectoryIsNeverNamedAgain() {
    commits(as(VOTER, VOTER, LEAVING));
    commits(withoutN3(3));
    Membership again =
        new Membership(
            as(VOTER, VOTER, LEARNER).members(),
            founding.settings(),
            withoutN3(3).removed(),
            Origin.NONE);

    assertSeen("LEGAL_CHANGE", () -> appends(again, 0));
  }

  @Test
  void twoIdsDoNotShareAnAddress() {
    assertSeen(
        "LEGAL_CHANGE", () -> appends(with(founding, 1, member -> member.at(Names.address(2))), 0));
  }

  // Quorums.

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aJointConfigurationIsCommittedByBothMajorities(int lacking) {
    Membership joint = lacking == 0 ? as(VOTER, DEMOTING, DEMOTING) : as(VOTER, VOTER, DEMOTING);
    appends(joint, lacking == 0 ? new int[] {0} : new int[] {0, 2});

    assertSeen("COMMITTED_ON_QUORUM", () -> group.protocol.committed(0, 2));
    group.on(1).appends(GhostGroup.membershipEntry(2, 1, joint));
    group.protocol.committed(0, 2);
  }

  @Test
  void underAJointConfigurationBothMajoritiesElect() {
    commits(as(VOTER, VOTER, LEAVING));
    VoteTally votes = group.protocol.elections().votes();
    votes.asks(0, 2);
    votes.granted(2, 0, 2);
    votes.heard(2, 0, 2);

    assertSeen("ELECTED_BY_QUORUM", () -> votes.requireQuorum(0, 2));
    votes.granted(1, 0, 2);
    votes.heard(1, 0, 2);
    votes.requireQuorum(0, 2);
  }

  @Test
  void aLearnersAnswerConfirmsNoRead() {
    commits(as(VOTER, VOTER, DEMOTING));
    commits(as(VOTER, VOTER, LEARNER));
    group.simulation.run(Duration.ofSeconds(1));
    answers(2);

    assertSeen("READ_CONFIRMED", () -> contact.read(0, group.simulation.now()));
    answers(1);
    contact.read(0, group.simulation.now());
  }

  // Operator requests.

  @Test
  void aChangeTouchesWhatWasAskedForAndNothingElse() {
    wish(new MemberChange.Move(N2, "there:1"), 0);
    Membership moved = with(founding, 1, member -> member.at("there:1"));
    commits(moved);

    assertSeen(
        "CHANGE_IS_WISHED",
        () -> appends(with(moved, 1, member -> member.described(7, List.of())), 0));
  }

  @Test
  void aWishThatHasEndedChangesNothing() {
    wish(new MemberChange.Demote(N3), 0).end();

    assertSeen("CHANGE_IS_WISHED", () -> appends(as(VOTER, VOTER, DEMOTING), 0));
  }

  @Test
  void aWishThatHasReadAnOlderMembershipChangesNothingAndIsToldSo() {
    wish(new MemberChange.Move(N2, "there:1"), 0);
    RequestedMembershipChange late = wish(new MemberChange.Move(N3, "here:1"), 0);
    Membership moved = with(founding, 1, member -> member.at("there:1"));
    commits(moved);

    checks.told(late, new Conflict(2, moved));
    assertSeen("COMPARE_AND_SET", () -> appends(with(moved, 2, member -> member.at("here:1")), 0));
  }

  @Test
  void aWishIsNotInConflictWithItsOwnSteps() {
    RequestedMembershipChange wish = wish(new MemberChange.Demote(N3), 0);
    commits(as(VOTER, VOTER, DEMOTING));

    assertSeen(
        "CONFLICT_IS_TRUE", () -> checks.told(wish, new Conflict(2, as(VOTER, VOTER, DEMOTING))));
  }

  @Test
  void whatIsDoneIsCommittedAndIsWhatWasWished() {
    RequestedMembershipChange wish = wish(new MemberChange.Demote(N3), 0);
    Membership demoted = as(VOTER, VOTER, LEARNER);
    commits(as(VOTER, VOTER, DEMOTING));
    appends(demoted, 0, 1);

    assertSeen("DONE_IS_TRUE", () -> checks.told(wish, new Done(0, founding)));
    assertSeen("DONE_IS_TRUE", () -> checks.told(wish, new Done(3, demoted)));
    group.protocol.committed(0, 3);
    checks.told(wish, new Done(3, demoted));
  }

  @Test
  void whatIsInTheLogIsNotCalledRefused() {
    RequestedMembershipChange wish = wish(new MemberChange.Demote(N3), 0);
    Refused cancelled = new Refused(Reason.CANCELLED, "it was cancelled");
    checks.told(wish, cancelled);
    appends(as(VOTER, VOTER, DEMOTING), 0);

    assertSeen("REFUSAL_IS_TRUE", () -> checks.told(wish, cancelled));
  }

  @Test
  void aNodeIsRemovedByWhatIsCommittedAndAtThatIndex() {
    commits(as(VOTER, VOTER, LEAVING));
    appends(withoutN3(3), 0, 1);

    assertSeen("REMOVED_BY_PROOF", () -> checks.removed(2, 3));
    group.protocol.committed(0, 3);
    assertSeen("REMOVED_BY_PROOF", () -> checks.removed(2, 2));
    checks.removed(2, 3);
  }

  // Availability after a change.

  /** n3 is a learner, and lacks an entry that was committed long ago. */
  private void aLearnerLags() {
    commits(as(VOTER, VOTER, DEMOTING));
    commits(as(VOTER, VOTER, LEARNER));
    last++;
    group.on(0).appends(last, 1, 1);
    group.on(1).appends(last, 1, 1);
    group.protocol.committed(0, last);
    checks.census();
    group.simulation.run(Duration.ofSeconds(5));
    answers(1);
    answers(2);
  }

  @Test
  void whoIsPromotedHasCaughtUp() {
    aLearnerLags();
    wish(new MemberChange.Promote(N3), 3);

    assertSeen("PROMOTED_CAUGHT_UP", () -> appends(as(VOTER, VOTER, JOINING), 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneThatHasOrIsForcedMayBePromoted(boolean forced) {
    aLearnerLags();
    if (!forced) {
      group.on(2).appends(last, 1, 1);
    }
    wish(new MemberChange.Promote(N3), 3, forced);

    assertThatCode(() -> appends(as(VOTER, VOTER, JOINING), 0)).doesNotThrowAnyException();
  }

  @Test
  void aMajorityOfTheNewVotersHasAnswered() {
    group.simulation.run(Duration.ofSeconds(5));
    answers(2);
    wish(new MemberChange.Remove(N3), 0);

    assertSeen("NEW_QUORUM_LIVES", () -> appends(as(VOTER, VOTER, LEAVING), 0));
  }
}
