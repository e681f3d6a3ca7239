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

/// Tests when a leader performs, delays or refuses each step of a membership change (§6).
class MembershipChangeDriverTest {
  private static final String REQUEST = "ChangeMembers withinNanos=5s withinBytes=1000 changes=";
  private static final String PROMOTE = REQUEST + "[Promote{id=n3}]";
  private static final String ADD = REQUEST + "[AddVoter{id=n4 address=d}]";
  private static final String CONNECT_N4 =
      "ReplicaIdentified id=n4 directory=ReplicaInfo{incarnation=4 featureLevel=1 applicationLevel=1}";

  private ScenarioCoreHarness world =
      ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2, match n2=1");
  private final List<Effect> effects = new ArrayList<>();
  private long round = 1;

  private void step(String input) {
    effects.addAll(world.step(world.input(input)));
  }

  private <T> List<T> takeEffects(Class<T> kind) {
    List<T> found = effects.stream().filter(kind::isInstance).map(kind::cast).toList();
    effects.removeIf(kind::isInstance);
    return found;
  }

  private List<MembershipOutcome> answers() {
    return takeEffects(Effect.MembersAnswered.class).stream()
        .map(Effect.MembersAnswered::outcome)
        .toList();
  }

  private String assertRefused(Reason reason) {
    List<MembershipOutcome> answers = answers();
    assertThat(answers).extracting("reason").containsExactly(reason);
    return ((Refused) answers.getFirst()).message();
  }

  private Membership assertAppended() {
    List<Effect.AppendOwn> appended = takeEffects(Effect.AppendOwn.class);
    assertThat(appended).hasSize(1);
    return Objects.requireNonNull(appended.getFirst().membership());
  }

  private void assertStillWaiting() {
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

  private void acknowledge(String peer, long index) {
    step(
        "AppendReply from=%s term=2 replication=%d matched=true matchIndex=%d lastIndex=%d"
            .formatted(peer, replication(peer), index, index));
  }

  /// Reports the entire log as durable on the leader and the given peers. To compute the leader's
  /// write sequence number, it assumes one disk write for each entry after the first.
  private void replicateTo(String... peers) {
    long last = world.status().last().index();
    step("Durable write=" + (last - 1));
    Stream.of(peers).forEach(peer -> acknowledge(peer, last));
  }

  private void replyToHeartbeat(String peer, String more) {
    step(
        "HeartbeatReply from=%s term=2 replication=%d round=%d %s"
            .formatted(peer, replication(peer), round, more));
  }

  /// Runs the given number of heartbeat rounds, each acknowledged by n2.
  private void runHeartbeats(int count) {
    for (int i = 0; i < count; i++) {
      world.advance(100_000_000);
      step("Wake");
      round++;
      replyToHeartbeat("n2", "");
    }
  }

  @Test
  void changeWaitsForCommitInLeadersTerm() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2");
    step(PROMOTE + " force=true withinNanos=200ms");
    runHeartbeats(2);
    assertRefused(Reason.NOT_READY);
    step(PROMOTE + " force=true");
    assertStillWaiting();

    acknowledge("n2", 1);

    assertThat(assertAppended().isJoint()).isTrue();
  }

  @Test
  void changeIsRefusedOnFullDisk() {
    step("DiskSpace available=false");
    step(PROMOTE + " force=true");

    assertRefused(Reason.DISK_FULL);
  }

  @Test
  void learnerIsPromotedOnlyIfItHasAppliedTheLogAndHasDiskSpace() {
    step(PROMOTE);
    acknowledge("n3", 1);
    replyToHeartbeat("n3", "applied=0");
    replyToHeartbeat("n3", "applied=1 full=true");
    assertStillWaiting();

    replyToHeartbeat("n3", "applied=1");

    assertThat(assertAppended().isJoint()).isTrue();
  }

  @Test
  void unresponsiveLearnerIsNotPromoted() {
    acknowledge("n3", 1);
    replyToHeartbeat("n3", "applied=1");
    runHeartbeats(10);

    step(PROMOTE);
    runHeartbeats(49);
    assertStillWaiting();
    runHeartbeats(1);

    assertThat(assertRefused(Reason.NOT_CAUGHT_UP))
        .contains("n3 does not answer")
        .doesNotContain("left as a learner");
  }

  @Test
  void aMajorityOfTheNewVotersMustHaveAnswered() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3, term 2, log 1@2, probing, match n2=1");

    step(REQUEST + "[Demote{id=n2}]");
    runHeartbeats(9);
    assertStillWaiting();
    runHeartbeats(1);
    assertThat(assertRefused(Reason.NO_QUORUM)).contains("'n3' has not responded");

    step(REQUEST + "[Demote{id=n3}]");
    assertAppended();
  }

  @Test
  void changeBasedOnAnotherMembershipIndexIsReportedAsAConflict() {
    step(PROMOTE + " readIndex=7");

    assertThat(answers()).containsExactly(new Conflict(0, world.status().effective()));
  }

  /// Even if there is nothing to change, the leader must hear from a quorum before it reports
  /// success. Otherwise a deposed leader could report a membership that its successor has changed.
  @Test
  void changeAlreadyInEffectSucceedsOnlyAfterLeadershipIsConfirmed() {
    step(REQUEST + "[Demote{id=n3}] readIndex=7");
    replyToHeartbeat("n2", "");
    assertStillWaiting();

    runHeartbeats(1);

    assertThat(answers()).containsExactly(new Done(0, world.status().effective()));
    step(REQUEST + "[Demote{id=n3}]");
    assertRefused(Reason.WRONG_ROLE);
  }

  @Test
  void secondChangeIsRefusedButARetryOfTheRunningChangeGetsItsOutcome() {
    step(PROMOTE + " ticket=1");
    step(ADD + " ticket=2");
    assertThat(assertRefused(Reason.RUNNING)).contains("Promote[id=n3]");
    step(PROMOTE + " ticket=3 readIndex=9");
    assertRefused(Reason.RUNNING);
    step(PROMOTE + " ticket=4");

    acknowledge("n3", 1);
    replyToHeartbeat("n3", "applied=1");
    replicateTo("n2");
    replicateTo("n2");

    assertThat(takeEffects(Effect.MembersAnswered.class))
        .extracting("ticket", "outcome.index")
        .containsExactly(tuple(1L, 3L), tuple(4L, 3L));
  }

  @Test
  void newNodeIsDialledUntilTheChangeEnds() {
    step(ADD);
    runHeartbeats(50);

    assertThat(assertRefused(Reason.NOT_REACHED)).contains("'n4' at d");
    assertThat(takeEffects(Effect.ConnectTo.class))
        .extracting(Effect.ConnectTo::nodes)
        .containsExactly(List.of(new ProspectiveMember(NodeId.of("n4"), "d")), List.of());
  }

  private void addLearner() {
    step(ADD);
    step(CONNECT_N4);
    assertThat(assertAppended().origin())
        .extracting("readIndex", "done")
        .containsExactly(0L, false);
    replicateTo("n2");
  }

  @Test
  void catchUpReportsProgressAndEnforcesByteLimit() {
    addLearner();
    acknowledge("n4", 0);
    step("Sent to=n4 replication=2 lastIndex=1 bytes=500");
    runHeartbeats(1);
    assertThat(takeEffects(Effect.CatchingUp.class))
        .extracting(Effect.CatchingUp::progress)
        .containsExactly(new CatchUp(NodeId.of("n4"), 500, 0, 2, 5_000));
    assertStillWaiting();

    step("Sent to=n4 replication=2 lastIndex=2 bytes=501");
    runHeartbeats(1);

    assertThat(assertRefused(Reason.NOT_CAUGHT_UP))
        .contains("1001 bytes", "1000 were allowed", "left as a learner");
  }

  @Test
  void retryResumesACancelledChangeUnlessAnotherChangeIntervened() {
    addLearner();
    step("CancelChange");
    assertThat(assertRefused(Reason.CANCELLED)).contains("left as a learner");

    step(ADD + " force=true");
    assertThat(assertAppended().isJoint()).isTrue();
    step("CancelChange");
    replicateTo("n2");
    assertThat(assertAppended().origin()).extracting("readIndex", "done").containsExactly(0L, true);
    replicateTo("n2");
    assertThat(answers()).extracting("index").containsExactly(4L);

    step(ADD);
    runHeartbeats(1);
    assertThat(answers()).as("repeated request").extracting("index").containsExactly(4L);
    step(REQUEST + "[Demote{id=n4}] readIndex=4");
    replicateTo("n2");
    replicateTo("n2");
    answers();
    step(ADD + " force=true");
    assertThat(answers()).singleElement().isInstanceOf(Conflict.class);
  }

  @Test
  void changeThatTimesOutAfterAppendHasUnknownOutcomeAndCanStillCommit() {
    step(PROMOTE + " force=true");
    assertAppended();
    replicateTo();
    runHeartbeats(50);
    assertThat(answers()).singleElement().isInstanceOf(Unknown.class);
    step(ADD + " readIndex=2");
    assertThat(assertRefused(Reason.RUNNING)).contains("index 2", "n3 JOINING");
    step(PROMOTE);
    assertStillWaiting();

    replicateTo("n2");
    replicateTo("n2");
    runHeartbeats(1);

    assertThat(answers()).singleElement().isInstanceOf(Done.class);
  }

  @Test
  void jointConfigurationEndsOnceDiskSpaceReturns() {
    step(PROMOTE + " force=true");
    assertAppended();
    step("DiskSpace available=false");
    replicateTo("n2");
    assertStillWaiting();

    step("DiskSpace available=true");
    runHeartbeats(1);

    assertThat(assertAppended().isJoint()).isFalse();
  }

  @Test
  void deposedLeaderReportsUnknownOutcomeOnlyIfItHadAppendedTheChange() {
    String later = "Heartbeat from=n2 term=3 replication=1 round=1";
    step(PROMOTE);
    step(later);
    assertRefused(Reason.NOT_LEADER);
    step(PROMOTE);
    assertThat(answers()).extracting("leader").containsExactly(NodeId.of("n2"));

    world = ScenarioSetup.world("n1 leader of n1 n2 n3:learner, term 2, log 1@2, match n2=1");
    step(PROMOTE + " force=true");
    step(later);
    assertThat(answers()).singleElement().isInstanceOf(Unknown.class);
  }

  /// Sends complete asynchronously, so the core may get a result after the member was removed or
  /// replication to it was restarted.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SendFailed to=n4 replication=1",
        "Sent to=n4 replication=1 lastIndex=1",
        "ChunkSent to=n4 replication=1",
        "Connected peer=n4",
        "SendFailed to=n2 replication=7"
      })
  void lateInputForRemovedMemberOrOldStreamIsIgnored(String input) {
    CoreStatus before = world.status();

    step(input);

    assertThat(effects).isEmpty();
    assertThat(world.status()).isEqualTo(before);
  }
}
