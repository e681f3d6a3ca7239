package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MemberChange.AddLearner;
import io.bowline.raft.model.MemberChange.AddVoter;
import io.bowline.raft.model.MemberChange.Demote;
import io.bowline.raft.model.MemberChange.Describe;
import io.bowline.raft.model.MemberChange.Move;
import io.bowline.raft.model.MemberChange.Promote;
import io.bowline.raft.model.MemberChange.RaiseApplicationLevel;
import io.bowline.raft.model.MemberChange.RaiseFeatureLevel;
import io.bowline.raft.model.MemberChange.Remove;
import io.bowline.raft.model.MemberChange.RemoveLearner;
import io.bowline.raft.model.MemberChange.Replace;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.RecordText;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests each reason for refusing a membership change, along with similar changes that are valid.
class ReconfigurationPlannerTest {
  private static final NodeId N1 = id(1);
  private static final NodeId N2 = id(2);
  private static final NodeId N3 = id(3);

  private final Map<NodeId, ReplicaInfo> connected = new TreeMap<>();
  private Membership members = voters(2);

  ReconfigurationPlannerTest() {
    IntStream.rangeClosed(1, 101).forEach(i -> connect(id(i), i));
  }

  private static NodeId id(int number) {
    return NodeId.of("n" + number);
  }

  private void connect(NodeId id, long incarnation) {
    connected.put(id, new ReplicaInfo(new Incarnation(0, incarnation), 1, 1));
  }

  private static Membership voters(int count) {
    return Membership.of(
            IntStream.rangeClosed(1, count)
                .mapToObj(
                    i -> Member.voter(id(i), "n" + i + ":1").withIncarnation(new Incarnation(0, i)))
                .toArray(Member[]::new))
        .withFeatureLevel(1);
  }

  private ReconfigurationPlanner plan(MemberChange... changes) {
    return ReconfigurationPlanner.of(members, List.of(changes), connected::get);
  }

  private static @Nullable Reason reason(@Nullable Refused refused) {
    return refused == null ? null : refused.reason();
  }

  private @Nullable Reason refusal(MemberChange... changes) {
    return reason(plan(changes).refused());
  }

  /// Applies the changes and returns each resulting membership entry as text.
  private List<String> change(MemberChange... changes) {
    List<Membership> steps = MembershipSteps.of(members, List.of(changes), connected::get);
    members = steps.getLast();
    return steps.stream()
        .skip(1)
        .map(step ->
            RecordText.write(new Effect.MembershipChanged(0, step))
                .replaceFirst(".*?membership=", "")
                .replaceAll("/n\\d+:1", ""))
        .toList();
  }

  private void firstStepOf(MemberChange change) {
    members = plan(change).next(1, Origin.NONE);
  }

  @Test
  void replacementJoinsAsLearnerThenSwapsInOneJointStep() {
    assertThat(change(new Replace(N2, N3, "n3:1")))
        .containsExactly(
            "{n1#1 n2#2 n3:learner#3}", "{n1#1 n2:leaving#2 n3:joining#3}", "{n1#1 n3#3 -2@3}");
  }

  @Test
  void oldAndNewReplicaShareANodeIdDuringReplacement() {
    change(new Describe(N2, 5, List.of("zone")));
    assertThat(refusal(new Replace(N2, N2, "n2:1"))).isEqualTo(Reason.SAME_DIRECTORY);
    connect(N2, 0xb);

    assertThat(change(new Replace(N2, N2, "n2:1")))
        .containsExactly(
            "{n1#1 n2#2!5 n2:learner#b!5}",
            "{n1#1 n2:leaving#2!5 n2:joining#b!5}",
            "{n1#1 n2#b!5 -2@3}");
    assertThat(members.member(N2)).extracting("attributes").isEqualTo(List.of("zone"));
  }

  /// A failed replacement must not block the next attempt.
  @Test
  void secondReplacementSupersedesFailedOne() {
    connect(N2, 0xb);
    firstStepOf(new Replace(N2, N2, "n2:1"));
    assertThat(
            List.of(
                new Promote(N2),
                new Demote(N2),
                new Move(N2, "x:1"),
                new AddVoter(N2, "n2:1"),
                new Replace(N2, N3, "n3:1")))
        .allSatisfy(change -> assertThat(refusal(change)).isEqualTo(Reason.ID_TAKEN));
    assertThat(plan(new RemoveLearner(N2)).next(7, Origin.NONE).members())
        .isEqualTo(voters(2).members());
    connect(N2, 0xc);

    assertThat(change(new Replace(N2, N2, "n2:1")))
        .startsWith("{n1#1 n2#2 n2:learner#c -b@1}")
        .endsWith("{n1#1 n2#c -b@1 -2@3}");
  }

  @Test
  void aLearnerIsReplacedInOneEntry() {
    change(new AddLearner(N3, "n3:1"));
    connect(N3, 0xc);

    assertThat(change(new Replace(N3, N3, "n3:1")))
        .containsExactly("{n1#1 n2#2 n3:learner#c -3@1}");
    assertThat(change(new Replace(N3, id(4), "n4:1")))
        .containsExactly("{n1#1 n2#2 n4:learner#4 -3@1 -c@1}");
  }

  @Test
  void oversizedAddressIsRefused() {
    assertThat(refusal(new Move(N1, "a".repeat(65_536)))).isEqualTo(Reason.INVALID);
  }

  @Test
  void membersMaySwapTheirAddressesInOneChange() {
    assertThat(refusal(new Move(N1, "x:1"), new Move(N2, "x:1"))).isEqualTo(Reason.ADDRESS_TAKEN);
    assertThat(refusal(new Remove(N2), new Move(N1, "n2:1"))).isEqualTo(Reason.ADDRESS_TAKEN);

    ReconfigurationPlanner swap = plan(new Move(N1, "n2:1"), new Move(N2, "n1:1"));
    assertThat(swap.refused()).isNull();
    assertThat(swap.isOneStep()).isTrue();
  }

  @Test
  void duplicateIdsAndAddressesAreRefused() {
    assertThat(plan(new AddVoter(N2, "n2:1")).isSatisfied()).isTrue();
    assertThat(refusal(new AddVoter(N2, "n2:2"))).isEqualTo(Reason.ID_TAKEN);
    assertThat(refusal(new Replace(N1, N2, "n2:1"))).isEqualTo(Reason.ID_TAKEN);
    assertThat(refusal(new Remove(N2), new AddVoter(N2, "n2:1"))).isEqualTo(Reason.ID_TAKEN);
    assertThat(refusal(new AddLearner(N3, "n2:1"))).isEqualTo(Reason.ADDRESS_TAKEN);
    assertThat(refusal(new Replace(N2, N3, "n2:1"))).isEqualTo(Reason.ADDRESS_TAKEN);
    assertThat(refusal(new Remove(N2), new AddVoter(N3, "n2:1"))).isEqualTo(Reason.ADDRESS_TAKEN);
    assertThat(refusal(new Move(N1, "n2:1"))).isEqualTo(Reason.ADDRESS_TAKEN);
    connect(N2, 0xb);
    assertThat(refusal(new AddVoter(N2, "n2:1"))).isEqualTo(Reason.ID_TAKEN);

    assertThat(change(new Move(N1, "n1:2"))).containsExactly("{n1#1/n1:2 n2#2}");
  }

  @Test
  void nodeMustBeConnectedBeforeItIsAdded() {
    connected.clear();

    assertThat(plan(new AddVoter(N3, "n3:1")).nodesToConnect(true))
        .containsExactly(new ProspectiveMember(N3, "n3:1"));
    assertThat(plan(new Replace(N2, N2, "n2:2")).nodesToConnect(true))
        .containsExactly(new ProspectiveMember(N2, "n2:2"));
    assertThat(plan(new AddVoter(N3, "n3:1")).isSatisfied()).isFalse();
    assertThat(plan(new AddVoter(N2, "n2:1")).nodesToConnect(false))
        .as("the caller may mean another incarnation")
        .hasSize(1);
    assertThat(plan(new AddVoter(N2, "n2:1")).nodesToConnect(true)).isEmpty();
  }

  @Test
  void changeThatDoesNotFitTheMembersCurrentRoleIsRefused() {
    change(new AddLearner(N3, "n3:1"));

    assertThat(List.of(new Remove(N3), new RemoveLearner(N2), new AddLearner(N2, "n2:1")))
        .allSatisfy(change -> assertThat(refusal(change)).isEqualTo(Reason.WRONG_ROLE));
  }

  @Test
  void changeAlreadyInEffectNeedsNoEntryAndIsReportedAsRedundant() {
    change(new AddLearner(N3, "n3:1"));
    Map<MemberChange, Reason> redundant =
        Map.of(
            new Demote(N3),
            Reason.WRONG_ROLE,
            new Move(N2, "n2:1"),
            Reason.UNCHANGED,
            new Remove(id(9)),
            Reason.UNKNOWN_MEMBER,
            new Replace(id(9), N2, "n2:1"),
            Reason.UNKNOWN_MEMBER);

    redundant.forEach((change, reason) -> {
      assertThat(plan(change).isSatisfied()).isTrue();
      assertThat(reason(plan(change).redundancyRefusal())).isEqualTo(reason);
    });
    assertThat(plan(new Promote(N2)).redundancyRefusal()).isNull();
    assertThat(refusal(new Replace(id(9), N3, "n3:1")))
        .as("n3 is not a voter")
        .isEqualTo(Reason.UNKNOWN_MEMBER);
  }

  @Test
  void removedNodeCannotBeAddedAgainWithTheSameDataDirectory() {
    change(new Remove(N2));

    assertThat(plan(new AddLearner(N2, "n2:1")).refused())
        .asString()
        .contains("REMOVED", "index 2", "bowline renew");
    assertThat(refusal(new Promote(N2))).isEqualTo(Reason.UNKNOWN_MEMBER);
    assertThat(refusal(new Replace(N2, N2, "n2:1"))).isEqualTo(Reason.UNKNOWN_MEMBER);
  }

  @Test
  void last64RemovalsAreRemembered() {
    for (int i = 0; i <= Membership.MAX_REMOVED; i++) {
      connect(N3, 1000 + i);
      change(new AddLearner(N3, "n3:1"));
      change(new RemoveLearner(N3));
    }

    assertThat(members.removedAt(new Incarnation(0, 1000))).isEmpty();
    assertThat(members.removedAt(new Incarnation(0, 1001))).isPresent();
  }

  @Test
  void refusesToLeaveNoVoterAndReportsTheFirstOfSeveralErrors() {
    MemberChange one = new Demote(N1);
    MemberChange other = new Remove(N2);

    assertThat(refusal(one, other)).isEqualTo(Reason.LAST_VOTER);
    assertThat(refusal(one, other, new AddVoter(N3, "n3:1"))).isNull();
    assertThat(refusal(one, other, new Promote(N3), new AddLearner(id(4), "n1:1")))
        .isEqualTo(Reason.UNKNOWN_MEMBER);
  }

  @Test
  void membersAndAttributesAreBounded() {
    members = voters(Membership.MAX_MEMBERS - 1);
    change(new AddLearner(id(100), "n100:1"));

    assertThat(refusal(new AddLearner(id(101), "n101:1"))).isEqualTo(Reason.TOO_MANY);
    assertThat(refusal(new Replace(N1, id(101), "n101:1"))).isEqualTo(Reason.TOO_MANY);
    assertThat(refusal(new Describe(N1, 0, List.of("x".repeat(65))))).isEqualTo(Reason.INVALID);
  }

  @Test
  void compatibilityLevelRisesOnlyIfAllMembersSupportItAndNeverDecreases() {
    change(new AddLearner(N3, "n3:1"));
    connected.replaceAll((id, was) ->
        id.equals(N3) || id.equals(id(4)) ? was : new ReplicaInfo(was.incarnation(), 2, 3));
    assertThat(refusal(new RaiseFeatureLevel(2)))
        .as("a learner does not support the level")
        .isEqualTo(Reason.TOO_OLD);
    connected.remove(N3);
    assertThat(reason(plan(new RaiseFeatureLevel(2)).tentativeRefusal())).isEqualTo(Reason.TOO_OLD);
    assertThat(plan(new RaiseFeatureLevel(2)).isSatisfied()).isFalse();
    change(new RemoveLearner(N3));
    assertThat(refusal(new RaiseApplicationLevel(4))).isEqualTo(Reason.TOO_OLD);

    change(new RaiseApplicationLevel(3));
    change(new MemberChange.Settings(GroupSettings.defaults()));

    assertThat(members.settings()).isEqualTo(GroupSettings.defaults().withLevels(1, 3));
    assertThat(members.members()).extracting(Member::applicationLevel).containsOnly(3);
    assertThat(refusal(new RaiseApplicationLevel(2))).isEqualTo(Reason.INVALID);
    assertThat(refusal(new AddLearner(id(4), "n4:1"))).isEqualTo(Reason.TOO_OLD);
  }
}
