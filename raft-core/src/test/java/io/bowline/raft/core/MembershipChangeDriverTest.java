package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.MembershipOutcome.Unknown;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a leader performs, delays or refuses each step of a membership change (§6). */
class MembershipChangeDriverTest {
  private static final String ASK = "ChangeMembers withinNanos=5s withinBytes=1000 changes=";
  private static final String PROMOTE = ASK + "[Promote{id=n3}]";
  private static final String ADD = ASK + "[AddVoter{id=n4 address=d}]";
  private static final String MEET =
      "Met id=n4 directory=ReplicaInfo{incarnation=4 featureLevel=1 applicationLevel=1}";

  private ScenarioWorld world =
      ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2, match n2=1");
  private final List<Effect> effects = new ArrayList<>();
  private long round = 1;

  private void step(String input) {
    effects.addAll(world.step(world.input(input)));
  }

  private <T> List<T> taken(Class<T> kind) {
    List<T> found = effects.stream().filter(kind::isInstance).map(kind::cast).toList();
    effects.removeIf(kind::isInstance);
    return found;
  }

  private List<MembershipOutcome> answers() {
    return taken(Effect.MembersAnswered.class).stream()
        .map(Effect.MembersAnswered::outcome)
        .toList();
  }

  private String isRefused(Reason reason) {
    List<MembershipOutcome> answers = answers();
    assertThat(answers).extracting("reason").containsExactly(reason);
    return ((Refused) answers.get(0)).message();
  }

  private Membership hasAppended() {
    List<Effect.AppendOwn> appended = taken(Effect.AppendOwn.class);
    assertThat(appended).hasSize(1);
    return Objects.requireNonNull(appended.get(0).membership());
  }

  private void waits() {
    assertThat(effects)
        .doesNotHaveAnyElementsOfTypes(Effect.AppendOwn.class, Effect.MembersAnswered.class);
  }

  private int replication(String peer) {
    return world.status().peers().stream()
        .filter(to -> to.to().id().value().equals(peer))
        .findFirst()
        .orElseThrow()
        .replication();
  }

  private void matches(String peer, long index) {
    step(
        "AppendReply from=%s term=2 replication=%d matched=true matchIndex=%d lastIndex=%d"
            .formatted(peer, replication(peer), index, index));
  }

  /**
   * Makes the log durable on the leader and the peers. Each entry after the first took one write.
   */
  private void commits(String... peers) {
    long last = world.status().last().index();
    step("Durable write=" + (last - 1));
    Stream.of(peers).forEach(peer -> matches(peer, last));
  }

  private void answersRound(String peer, String more) {
    step(
        "HeartbeatReply from=%s term=2 replication=%d round=%d %s"
            .formatted(peer, replication(peer), round, more));
  }

  /** Runs the given number of heartbeat rounds, each acknowledged by n2. */
  private void beats(int count) {
    for (int i = 0; i < count; i++) {
      world.advance(100_000_000);
      step("Wake");
      round++;
      answersRound("n2", "");
    }
  }

  @Test
  void notBeforeACommitOfItsOwnTerm() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2");
    step(PROMOTE + " force=true withinNanos=200ms");
    beats(2);
    isRefused(Reason.NOT_READY);
    step(PROMOTE + " force=true");
    waits();

    matches("n2", 1);

    assertThat(hasAppended().isJoint()).isTrue();
  }

  @Test
  void notWithoutRoom() {
    step("DiskSpace available=false");
    step(PROMOTE + " force=true");

    isRefused(Reason.DISK_FULL);
  }

  @Test
  void aLearnerIsPromotedWhenItHasAppliedAllAndHasRoom() {
    step(PROMOTE);
    matches("n3", 1);
    answersRound("n3", "applied=0");
    answersRound("n3", "applied=1 full=true");
    waits();

    answersRound("n3", "applied=1");

    assertThat(hasAppended().isJoint()).isTrue();
  }

  @Test
  void aLearnerThatHasAllAndIsSilentIsNotPromoted() {
    matches("n3", 1);
    answersRound("n3", "applied=1");
    beats(10);

    step(PROMOTE);
    beats(49);
    waits();
    beats(1);

    assertThat(isRefused(Reason.NOT_CAUGHT_UP))
        .contains("n3 does not answer")
        .doesNotContain("left as a learner");
  }

  @Test
  void aMajorityOfTheNewVotersMustHaveAnswered() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3, term 2, log 1@2, probing, match n2=1");

    step(ASK + "[Demote{id=n2}]");
    beats(9);
    waits();
    beats(1);
    assertThat(isRefused(Reason.NO_QUORUM)).contains("[n3]");

    step(ASK + "[Demote{id=n3}]");
    hasAppended();
  }

  @Test
  void aCallerThatHasReadAnotherMembershipIsToldSo() {
    step(PROMOTE + " readIndex=7");

    assertThat(answers()).containsExactly(new Conflict(0, world.status().effective()));
  }

  /**
   * Without confirmation, a deposed leader could report a membership that its successor has
   * changed.
   */
  @Test
  void aWishThatIsTrueIsDoneWhenARoundHasConfirmedTheLeader() {
    step(ASK + "[Demote{id=n3}] readIndex=7");
    answersRound("n2", "");
    waits();

    beats(1);

    assertThat(answers()).containsExactly(new Done(0, world.status().effective()));
    step(ASK + "[Demote{id=n3}]");
    isRefused(Reason.WRONG_ROLE);
  }

  @Test
  void aSecondWishIsToldOfTheFirstOneAndTheSameOneWaitsWithIt() {
    step(PROMOTE + " ticket=1");
    step(ADD + " ticket=2");
    assertThat(isRefused(Reason.RUNNING)).contains("Promote[id=n3]");
    step(PROMOTE + " ticket=3 readIndex=9");
    isRefused(Reason.RUNNING);
    step(PROMOTE + " ticket=4");

    matches("n3", 1);
    answersRound("n3", "applied=1");
    commits("n2");
    commits("n2");

    assertThat(taken(Effect.MembersAnswered.class))
        .extracting("ticket", "outcome.index")
        .containsExactly(tuple(1L, 3L), tuple(4L, 3L));
  }

  @Test
  void aNodeIsLookedForUntilTheWishEnds() {
    step(ADD);
    beats(50);

    assertThat(isRefused(Reason.NOT_REACHED)).contains("'n4' at d");
    assertThat(taken(Effect.LookFor.class))
        .extracting(Effect.LookFor::nodes)
        .containsExactly(List.of(new ProspectiveMember(NodeId.of("n4"), "d")), List.of());
  }

  private void addsALearner() {
    step(ADD);
    step(MEET);
    assertThat(hasAppended().origin()).extracting("readIndex", "done").containsExactly(0L, false);
    commits("n2");
  }

  @Test
  void aCatchUpIsToldAndBoundedInBytes() {
    addsALearner();
    matches("n4", 0);
    step("Sent to=n4 replication=2 lastIndex=1 bytes=500");
    beats(1);
    assertThat(taken(Effect.CatchingUp.class))
        .extracting(Effect.CatchingUp::progress)
        .containsExactly(new CatchUp(NodeId.of("n4"), 500, 0, 2, 5_000));
    waits();

    step("Sent to=n4 replication=2 lastIndex=2 bytes=501");
    beats(1);

    assertThat(isRefused(Reason.NOT_CAUGHT_UP))
        .contains("1001 bytes", "1000 were allowed", "left as a learner");
  }

  @Test
  void aWishThatWasCancelledGoesOnFromItsLearnerUnlessAnotherOneCameBetween() {
    addsALearner();
    step("CancelChange");
    assertThat(isRefused(Reason.CANCELLED)).contains("left as a learner");

    step(ADD + " force=true");
    assertThat(hasAppended().isJoint()).isTrue();
    step("CancelChange");
    commits("n2");
    assertThat(hasAppended().origin()).extracting("readIndex", "done").containsExactly(0L, true);
    commits("n2");
    assertThat(answers()).extracting("index").containsExactly(4L);

    step(ADD);
    beats(1);
    assertThat(answers()).as("repeated request").extracting("index").containsExactly(4L);
    step(ASK + "[Demote{id=n4}] readIndex=4");
    commits("n2");
    commits("n2");
    answers();
    step(ADD + " force=true");
    assertThat(answers()).singleElement().isInstanceOf(Conflict.class);
  }

  @Test
  void whatIsNotCommittedInTimeIsUnknownAndIsEndedAllTheSame() {
    step(PROMOTE + " force=true");
    hasAppended();
    commits();
    beats(50);
    assertThat(answers()).singleElement().isInstanceOf(Unknown.class);
    step(ADD + " readIndex=2");
    assertThat(isRefused(Reason.RUNNING)).contains("index 2", "n3 JOINING");
    step(PROMOTE);
    waits();

    commits("n2");
    commits("n2");
    beats(1);

    assertThat(answers()).singleElement().isInstanceOf(Done.class);
  }

  @Test
  void aJointConfigurationThatCannotBeEndedForLackOfRoomIsEndedWhenThereIsSome() {
    step(PROMOTE + " force=true");
    hasAppended();
    step("DiskSpace available=false");
    commits("n2");
    waits();

    step("DiskSpace available=true");
    beats(1);

    assertThat(hasAppended().isJoint()).isFalse();
  }

  @Test
  void aCallerOfALeaderThatIsDeposedHearsWhetherAnythingWasAppended() {
    String later = "Heartbeat from=n2 term=3 replication=1 round=1";
    step(PROMOTE);
    step(later);
    isRefused(Reason.NOT_LEADER);
    step(PROMOTE);
    assertThat(answers()).extracting("leader").containsExactly(NodeId.of("n2"));

    world = ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2, match n2=1");
    step(PROMOTE + " force=true");
    step(later);
    assertThat(answers()).singleElement().isInstanceOf(Unknown.class);
  }

  /**
   * Results from other stages may arrive after their member was removed or their stream replaced.
   */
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

    step(input);

    assertThat(effects).isEmpty();
    assertThat(world.status()).isEqualTo(before);
  }
}
