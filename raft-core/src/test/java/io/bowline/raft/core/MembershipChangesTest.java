package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a leader begins a change of its members, and when it says why not (§6, thesis §4.2). */
class MembershipChangesTest {
  private static final String PROMOTE = "ChangeMembers changes=[Promote{member=n3#3}]";

  private ScenarioWorld world =
      ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2, match n2=1");

  private List<Effect> step(String input) {
    return List.copyOf(world.step(world.input(input)));
  }

  private List<MembershipOutcome> answers(String input) {
    return step(input).stream()
        .filter(Effect.MembersAnswered.class::isInstance)
        .map(effect -> ((Effect.MembersAnswered) effect).outcome())
        .toList();
  }

  private void isRefused(String input, Reason reason) {
    assertThat(answers(input)).extracting("reason").containsExactly(reason);
  }

  private void appends(String input) {
    assertThat(step(input)).hasAtLeastOneElementOfType(Effect.AppendOwn.class);
  }

  private static String matches(String peer, int index) {
    return "AppendReply from="
        + peer
        + " term=2 replication=1 matched=true matchIndex="
        + index
        + " lastIndex="
        + index;
  }

  @Test
  void notBeforeACommitOfItsOwnTermNorWithoutRoom() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2");
    isRefused(PROMOTE + " force=true", Reason.NOT_READY);
    step(matches("n2", 1));
    step("DiskSpace available=false");
    isRefused(PROMOTE + " force=true", Reason.DISK_FULL);
    step("DiskSpace available=true");
    appends(PROMOTE + " force=true");
  }

  @Test
  void aLearnerIsPromotedWhenItHasAllAndHasAnsweredLately() {
    isRefused(PROMOTE, Reason.NOT_CAUGHT_UP);
    step(matches("n3", 1));
    world.advance(500_000_000);
    step("Wake");
    world.advance(500_000_000);
    isRefused(PROMOTE, Reason.NOT_CAUGHT_UP);

    step("HeartbeatReply from=n3 term=2 replication=1 round=2");

    appends(PROMOTE);
  }

  @Test
  void aMajorityOfTheNewVotersMustBeAlive() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3, term 2, log 1@2, match n2=1");
    world.advance(500_000_000);
    step("Wake");
    step("HeartbeatReply from=n2 term=2 replication=1 round=2");
    world.advance(500_000_000);

    isRefused("ChangeMembers changes=[Demote{member=n2#2}]", Reason.NO_QUORUM);
    appends("ChangeMembers changes=[Demote{member=n3#3}]");
  }

  @Test
  void aCallerThatHasReadAnotherMembershipIsToldUnlessItsWishIsTrue() {
    assertThat(answers(PROMOTE + " readIndex=7"))
        .containsExactly(new MembershipOutcome.Conflict(0, world.status().effective()));
    appends("ChangeMembers readIndex=7 changes=[Demote{member=n3#3}]");
    isRefused(PROMOTE, Reason.RUNNING);
  }

  @Test
  void aJointConfigurationThatCannotBeEndedForLackOfRoomIsEndedByTheNextCommit() {
    appends(PROMOTE + " force=true");
    step("Propose count=1 bytes=1");
    step("Durable write=2");
    step("DiskSpace available=false");
    assertThat(step(matches("n2", 2))).doesNotHaveAnyElementsOfTypes(Effect.AppendOwn.class);
    step("DiskSpace available=true");
    isRefused(PROMOTE, Reason.RUNNING);

    appends(matches("n2", 3));
  }

  @Test
  void aCallerIsAnsweredOnce() {
    String later = "Heartbeat from=n2 term=3 replication=1 round=1";
    appends("ChangeMembers changes=[Remove{member=n3#3}]");
    step("Durable write=1");
    assertThat(answers(matches("n2", 2)))
        .singleElement()
        .isInstanceOf(MembershipOutcome.Done.class);
    assertThat(answers(later)).isEmpty();

    world = ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2, match n2=1");
    appends(PROMOTE + " force=true");
    assertThat(answers(later)).singleElement().isInstanceOf(MembershipOutcome.Unknown.class);
    assertThat(answers(PROMOTE).toString()).contains("NOT_LEADER", "'n2' does");
  }

  /** What was asked of other stages for a learner may come back when it is gone. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SendFailed to=n4 replication=1",
        "Sent to=n4 replication=1 lastIndex=1",
        "PartSent to=n4 replication=1",
        "Connected peer=n4",
        "SendFailed to=n2 replication=7"
      })
  void lateNewsOfAMemberOrAReplicationThatIsGoneMovesNothing(String input) {
    CoreStatus before = world.status();

    assertThat(step(input)).isEmpty();

    assertThat(world.status()).isEqualTo(before);
  }
}
