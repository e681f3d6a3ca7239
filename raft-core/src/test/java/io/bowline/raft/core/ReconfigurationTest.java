package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MemberChange.AddLearner;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each refusal of a change, beside the nearest change that may be. */
class ReconfigurationTest {
  private Membership members = voters(2);

  private static Peer peer(int number) {
    return new Peer(NodeId.of("n" + number), new Incarnation(0, number));
  }

  private static Membership voters(int count) {
    return Membership.of(
        IntStream.rangeClosed(1, count)
            .mapToObj(i -> Member.voter(peer(i).id(), "n" + i + ":1").named(peer(i).incarnation()))
            .toArray(Member[]::new));
  }

  private @Nullable Reason refusal(MemberChange... changes) {
    MembershipOutcome.Refused refused = Reconfiguration.of(members, List.of(changes)).refused();
    return refused == null ? null : refused.reason();
  }

  private void change(MemberChange change) {
    assertThat(refusal(change)).isNull();
    members = Reconfiguration.of(members, List.of(change)).target();
  }

  @Test
  void anIdAndAnAddressHaveOneOwner() {
    assertThat(
            Reconfiguration.of(members, List.of(new AddLearner(peer(2), "n2:1", 1)))
                .changesNothing())
        .isTrue();
    assertThat(refusal(new AddLearner(peer(2), "n2:1", 1))).isNull();
    assertThat(refusal(new AddLearner(peer(2), "n2:2", 1))).isEqualTo(Reason.ID_TAKEN);
    assertThat(refusal(new AddLearner(new Peer(peer(2).id(), new Incarnation(9, 9)), "n2:1", 1)))
        .isEqualTo(Reason.ID_TAKEN);
    assertThat(refusal(new AddLearner(peer(3), "n2:1", 0))).isEqualTo(Reason.ADDRESS_TAKEN);
    assertThat(refusal(new MemberChange.Move(peer(1), "n2:1"))).isEqualTo(Reason.ADDRESS_TAKEN);
    change(new MemberChange.Move(peer(1), "n1:2"));
    assertThat(members.members()).extracting(Member::address).containsExactly("n1:2", "n2:1");
  }

  @Test
  void aRemovedDirectoryStaysRemoved() {
    change(new MemberChange.Remove(peer(2)));

    assertThat(refusal(new MemberChange.Remove(peer(2)))).as("asked again").isNull();
    assertThat(refusal(new AddLearner(peer(2), "n2:1", 1))).isEqualTo(Reason.REMOVED);
    assertThat(refusal(new MemberChange.Promote(peer(2)))).isEqualTo(Reason.UNKNOWN_MEMBER);
    assertThat(refusal(new MemberChange.Remove(peer(3)))).isEqualTo(Reason.UNKNOWN_MEMBER);
  }

  @Test
  void aVoterIsLeftAndTheFirstRefusalIsTold() {
    MemberChange one = new MemberChange.Demote(peer(1));
    MemberChange other = new MemberChange.Remove(peer(2));

    assertThat(refusal(one, other)).isEqualTo(Reason.LAST_VOTER);
    assertThat(
            refusal(
                one,
                other,
                new MemberChange.Unknown(peer(3).id()),
                new AddLearner(peer(4), "n1:1", 1)))
        .isEqualTo(Reason.UNKNOWN_MEMBER);
  }

  @Test
  void membersAndAttributesAreBounded() {
    members = voters(Membership.MAX_MEMBERS - 1);
    change(new AddLearner(peer(100), "n100:1", 1));

    assertThat(refusal(new AddLearner(peer(101), "n101:1", 1))).isEqualTo(Reason.TOO_MANY);
    assertThat(refusal(new MemberChange.Describe(peer(1), 0, List.of("x".repeat(65)))))
        .isEqualTo(Reason.INVALID);
  }

  @Test
  void eachMemberReadsTheGroupsFeatureLevelWhichNeverFalls() {
    MemberChange toLevelOne = new MemberChange.Settings(GroupSettings.defaults());
    members = new Membership(members.members(), members.settings().withFeatureLevel(2));
    assertThat(refusal(new AddLearner(peer(3), "n3:1", 1))).isEqualTo(Reason.TOO_OLD);
    assertThat(refusal(toLevelOne)).isEqualTo(Reason.INVALID);

    members =
        Membership.of(
            new Member(peer(1).id(), peer(1).incarnation(), "n1:1", Member.Role.VOTER, 0, 0));

    assertThat(refusal(toLevelOne)).isEqualTo(Reason.TOO_OLD);
  }
}
