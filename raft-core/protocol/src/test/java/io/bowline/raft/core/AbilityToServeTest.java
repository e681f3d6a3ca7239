package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Tests how a leader judges replicas and when it gives way. An election timeout is ten heartbeats.
class AbilityToServeTest {
  private static final long HEARTBEAT_NANOS = 100_000_000;
  private static final String CHANGE = "ChangeMembers withinNanos=5s changes=";
  private static final String SILENT = "silent";
  private static final String FULL = "applied=1 full=true";
  private static final String DECLINING = "applied=2 declinesLeadership=true";

  private ScenarioCoreHarness world =
      ScenarioSetup.world("n1 leader of n1 n2 n3, term 2, log 1@2, match n2=1 n3=1");
  private final List<Effect> effects = new ArrayList<>();
  private long round = 1;

  private void step(String input) {
    for (Effect effect : world.step(world.input(input))) {
      effects.add(effect);
      if (effect instanceof Effect.Send send && send.message() instanceof Message.Heartbeat beat) {
        round = beat.round();
      }
    }
  }

  private <T> List<T> effects(Class<T> kind) {
    return effects.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  private List<String> successors() {
    return effects(Effect.Send.class).stream()
        .filter(send -> send.message() instanceof Message.TimeoutNow)
        .map(send -> send.to().id().value())
        .distinct()
        .toList();
  }

  private void reply(String peer, long toRound, String fields) {
    if (!fields.equals(SILENT)) {
      step(
          "HeartbeatReply from=%s term=2 replication=1 round=%d %s"
              .formatted(peer, toRound, fields));
    }
  }

  private void runHeartbeats(int count, String replyOfN2, String replyOfN3) {
    for (int i = 0; i < count; i++) {
      world.advance(HEARTBEAT_NANOS);
      step("Wake");
      reply("n2", round, replyOfN2);
      reply("n3", round, replyOfN3);
    }
  }

  /// Appends entry 2, and makes it durable on the leader and the given followers.
  private void writeTo(String... followers) {
    step("Applied index=1");
    step("Propose ticket=1 count=1 bytes=9");
    step("Durable write=1");
    acknowledge(2, followers);
  }

  private void acknowledge(int index, String... followers) {
    for (String peer : followers) {
      step(
          "AppendReply from=%s term=2 replication=1 matched=true matchIndex=%d lastIndex=%d"
              .formatted(peer, index, index));
    }
  }

  private void assertChangeRefused(String change, String replyOfN2, String replyOfN3, String why) {
    runHeartbeats(15, replyOfN2, replyOfN3);
    step(CHANGE + change);
    runHeartbeats(11, replyOfN2, replyOfN3);
    assertThat(effects(Effect.AppendOwn.class)).isEmpty();
    assertThat(effects(Effect.MembersAnswered.class))
        .extracting("outcome.reason")
        .containsExactly(Reason.NO_QUORUM);
    assertThat(effects(Effect.MembersAnswered.class).toString()).contains(why);
    step(CHANGE + change + " force=true");
    assertThat(effects(Effect.AppendOwn.class)).hasSize(1);
  }

  private void sendLargeEntry() {
    step("Sent to=n2 replication=1 lastIndex=2 bytes=" + 10 * SendWindow.MIN_BYTES);
  }

  private void rejectLargeEntry() {
    step("AppendReply from=n2 term=2 replication=1 matched=false matchIndex=2 lastIndex=1");
  }

  @Test
  void leaderWaitsForALargeEntryInProportionToItsSize() {
    writeTo();
    sendLargeEntry();
    runHeartbeats(105, "applied=1", "applied=1");
    assertThat(effects(Effect.RoleChanged.class)).isEmpty();
    runHeartbeats(10, "applied=1", "applied=1");
    assertThat(effects(Effect.RoleChanged.class)).isNotEmpty();
  }

  @Test
  void largeEntryIsNotResentWhileItProbesASlowLink() {
    writeTo();
    sendLargeEntry();
    rejectLargeEntry();
    sendLargeEntry();
    effects.clear();
    runHeartbeats(80, "applied=1", "applied=1");
    assertThat(effects(Effect.SendEntries.class)).isEmpty();
    assertThat(effects(Effect.RoleChanged.class)).isEmpty();
  }

  @Test
  void leaderDoesNotWaitForALargeEntryThatKeepsGettingLost() {
    writeTo();
    sendLargeEntry();
    for (int loss = 0; loss < 2; loss++) {
      rejectLargeEntry();
      step("AppendReply from=n2 term=2 replication=1 matched=true matchIndex=1 lastIndex=1");
      sendLargeEntry();
    }
    runHeartbeats(55, "applied=1", "applied=1");
    assertThat(effects(Effect.RoleChanged.class)).isNotEmpty();
  }

  @Test
  void leaderWithHungStateMachineTransfersToTheVoterThatApplies() {
    writeTo("n2", "n3");
    runHeartbeats(49, "applied=1", "applied=2");
    assertThat(successors()).isEmpty();
    runHeartbeats(10, "applied=1", "applied=2");
    assertThat(successors()).containsExactly("n3");
  }

  @Test
  void leaderThatStaysTwoTimeoutsBehindTransfersAfterFive() {
    step("Applied index=1");
    for (int index = 2; index < 60 && successors().isEmpty(); index++) {
      step("Propose ticket=" + index + " count=1 bytes=9");
      step("Durable write=" + (index - 1));
      for (String peer : List.of("n2", "n3")) {
        step(
            "AppendReply from=%s term=2 replication=1 matched=true matchIndex=%d lastIndex=%d"
                .formatted(peer, index, index));
      }
      step("Applied index=" + Math.max(1, index - 20));
      runHeartbeats(1, "applied=" + index, "applied=" + index);
    }
    assertThat(successors()).hasSize(1);
    assertThat(round).as("heartbeats until the transfer").isGreaterThan(50);
  }

  @Test
  void leaderOverloadedByQueriesTransfersAndThenDeclines() {
    overloadWithQueries();
    runHeartbeats(49, DECLINING, "applied=2");
    assertThat(successors()).isEmpty();
    runHeartbeats(2, DECLINING, "applied=2");
    assertThat(successors()).containsExactly("n3");
    step("Heartbeat from=n3 term=3 replication=1 round=1");
    assertThat(effects(Effect.Send.class).toString()).contains("declinesLeadership=true");
  }

  @Test
  void leaderOverloadedByQueriesStaysIfTheOthersHaveTriedToo() {
    overloadWithQueries();
    runHeartbeats(200, DECLINING, DECLINING);
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
  }

  @Test
  void separateBurstsOfOverloadDoNotAddUp() {
    overloadWithQueries();
    for (int burst = 0; burst < 3; burst++) {
      step("Applied index=1"); // a pending entry, so that the overload appends no further one
      step("StateMachineOverloaded overloaded=true");
      step("Applied index=2");
      runHeartbeats(40, "applied=2", "applied=2");
      step("StateMachineOverloaded overloaded=false");
      runHeartbeats(1, "applied=2", "applied=2");
    }
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
  }

  private void overloadWithQueries() {
    writeTo("n2", "n3");
    step("StateMachineOverloaded overloaded=true");
    step("Applied index=2");
  }

  @Test
  void equallySlowReplicasCauseNoTransferEvenIfTheFollowersFinishFirst() {
    writeTo("n2", "n3");
    runHeartbeats(80, "applied=1", "applied=1");
    runHeartbeats(80, "applied=2", "applied=2");
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
    runHeartbeats(110, "applied=2", "applied=2");
    assertThat(successors()).as("the leader has proved to be slower").isNotEmpty();
  }

  @Test
  void voterMustKeepUpForAsLongAsTheLeaderHasLagged() {
    writeTo("n2", "n3");
    runHeartbeats(15, "applied=1", "applied=1");
    runHeartbeats(45, "applied=2", "applied=2");
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
    runHeartbeats(15, "applied=2", "applied=2");
    assertThat(successors()).isNotEmpty();
  }

  @Test
  void leaderWhoseDiskTrailsGivesWayAfterOneAndAHalfTimeouts() {
    writeWithoutTheLeader(0);
    runWithBusyDisk(16, "applied=2", "applied=2");
    assertThat(successors()).isEmpty();
    runWithBusyDisk(1, "applied=2", "applied=2");
    assertThat(successors()).containsExactly("n2");
  }

  @Test
  void leaderThatAppliesAheadOfASlowDiskReportsItsLagAndStays() {
    writeWithoutTheLeader(0);
    step("Applied index=2");
    runWithBusyDisk(10, "applied=2", "applied=2");
    assertThat(world.status().leaderProblem()).isNull();
    runWithBusyDisk(90, "applied=2", "applied=2");
    assertThat(world.status().leaderProblem()).isEqualTo(ServingProblem.LOG_LAGGING);
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
    step("Durable write=1");
    assertThat(world.status().leaderProblem()).isNull();
  }

  @Test
  void leaderMustTrailForTwiceAsLongAsTheQuorumTook() {
    writeWithoutTheLeader(14);
    runWithBusyDisk(29, "applied=2", "applied=2");
    assertThat(successors()).isEmpty();
    runWithBusyDisk(1, "applied=2", "applied=2");
    assertThat(successors()).containsExactly("n2");
  }

  @Test
  void leaderWithASlowDiskStaysIfASuccessorWouldNeedThatDisk() {
    writeWithoutTheLeader(0);
    runWithBusyDisk(40, "applied=2", SILENT);
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
  }

  @Test
  void leaderWithASlowDiskStaysUntilAFollowersSlowSpellIsTwentyTimeoutsOld() {
    writeTo("n2");
    step("Applied index=2");
    runHeartbeats(15, "applied=2", "applied=1");
    acknowledge(2, "n3");
    runHeartbeats(170, "applied=2", "applied=2");
    step("Propose ticket=2 count=1 bytes=9");
    acknowledge(3, "n2", "n3");
    runWithBusyDisk(30, "applied=3", "applied=3");
    assertThat(successors()).isEmpty();
    runWithBusyDisk(1, "applied=3", "applied=3");
    assertThat(transferReasons()).singleElement().asString().contains("disk is slower");
  }

  @Test
  void leaderWithASlowDiskStaysIfTheOthersHaveTriedToo() {
    writeWithoutTheLeader(0);
    runWithBusyDisk(40, DECLINING, DECLINING);
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
  }

  @Test
  void failedTransfersForASlowDiskDoNotLengthenThePenalty() {
    writeWithoutTheLeader(0);
    runWithBusyDisk(100, "applied=2", "applied=2");
    assertThat(transferReasons())
        .filteredOn(why -> why.contains("disk is slower"))
        .hasSizeGreaterThan(1);
    assertThat(penaltyTimeoutsOnceReplaced()).isEqualTo(20);
  }

  @Test
  void failedTransfersForQueriesDoNotLengthenThePenalty() {
    overloadWithQueries();
    runHeartbeats(100, "applied=2", "applied=2");
    assertThat(transferReasons()).hasSizeGreaterThan(1);
    assertThat(penaltyTimeoutsOnceReplaced()).isEqualTo(20);
  }

  @Test
  void successorThatCampaignsAfterTheTransferTimedOutStillCausesThePenalty() {
    writeWithoutTheLeader(0);
    runWithBusyDisk(40, "applied=2", "applied=2");
    assertThat(effects).contains(new Effect.TransferInProgress(null));
    assertThat(penaltyTimeoutsOnceReplaced()).isEqualTo(20);
  }

  @Test
  void leaderWhoseDiskRecoversAfterAFailedTransferGetsNoPenalty() {
    writeWithoutTheLeader(0);
    runWithBusyDisk(20, "applied=2", "applied=2");
    step("Durable write=1");
    step("Applied index=2");
    runHeartbeats(40, "applied=2", "applied=2");
    assertThat(transferReasons()).hasSize(1);
    assertThat(penaltyTimeoutsOnceReplaced()).isZero();
  }

  /// Appends entry 2, which only the followers store, after the given number of heartbeats.
  private void writeWithoutTheLeader(int heartbeats) {
    step("Applied index=1");
    step("Propose ticket=1 count=1 bytes=9");
    runWithBusyDisk(heartbeats, "applied=1", "applied=1");
    acknowledge(2, "n2", "n3");
  }

  /// Runs heartbeats while the leader's disk completes only the writes of other groups.
  private void runWithBusyDisk(int heartbeats, String replyOfN2, String replyOfN3) {
    for (int i = 0; i < heartbeats; i++) {
      step("Durable write=0");
      runHeartbeats(1, replyOfN2, replyOfN3);
    }
  }

  private List<String> transferReasons() {
    return effects(Effect.TransferInProgress.class).stream()
        .map(Effect.TransferInProgress::why)
        .filter(Objects::nonNull)
        .toList();
  }

  /// Lets n2 take over, and returns for how many election timeouts n1 declines leadership.
  private int penaltyTimeoutsOnceReplaced() {
    step("Heartbeat from=n2 term=3 replication=1 round=1");
    step("Durable write=2"); // the new term
    for (int timeouts = 0; ; timeouts++) {
      effects.clear();
      step("Heartbeat from=n2 term=3 replication=1 round=" + (timeouts + 2));
      if (!effects.toString().contains("declinesLeadership=true")) {
        return timeouts;
      }
      world.advance(10 * HEARTBEAT_NANOS);
    }
  }

  @Test
  void requestedTransferWaitsUntilTheTargetHasAppliedItsBacklog() {
    writeTo("n2", "n3");
    step("Applied index=2");
    runHeartbeats(15, "applied=2", "applied=1");
    step("Transfer ticket=2 to=n3");
    assertThat(successors()).isEmpty();
    runHeartbeats(2, "applied=2", "applied=2");
    assertThat(successors()).containsExactly("n3");
  }

  @Test
  void requestedTransferToAVoterWithAFullDiskIsRefusedAtOnce() {
    runHeartbeats(2, "applied=1", FULL);
    step("Transfer ticket=2 to=n3");
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
    assertThat(effects.toString()).contains("NOT_CAUGHT_UP", "its disk is full");
  }

  @Test
  void drainedLeaderTriesTheNextVoterFourTimeoutsAfterAFailedTransfer() {
    step("Drain drained=true");
    runHeartbeats(38, "applied=1", "applied=1");
    assertThat(successors()).hasSize(1);
    runHeartbeats(10, "applied=1", "applied=1");
    assertThat(successors()).hasSize(2);
  }

  @Test
  void leaderStepsDownOnlyIfItsStateIsLost() {
    step("StateLost lost=false");
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);
    step("StateLost lost=true");
    assertThat(world.status().role()).isEqualTo(NodeRole.FOLLOWER);
  }

  @Test
  void followerIsAbleUntilItLacksAnEntryForAnElectionTimeout() {
    step("Applied index=1");
    runHeartbeats(100, "applied=1", "applied=1");
    writeTo("n2");
    runHeartbeats(10, "applied=1", "applied=1");
    assertThat(world.status().peers()).extracting("problem").containsOnlyNulls();
    runHeartbeats(4, "applied=1", "applied=1");
    assertThat(world.status().peers())
        .extracting("problem")
        .map(String::valueOf)
        .containsExactly("APPLY_LAGGING", "LOG_LAGGING");
  }

  @Test
  void leaderThatCannotReplicateStepsDownAndCampaignsLate() {
    writeTo();
    runHeartbeats(50, "applied=1", "applied=1");
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);
    assertThat(world.status()).extracting("leaderProblem").hasToString("COMMIT_STALLED");
    runHeartbeats(45, "applied=1", "applied=1");
    assertThat(world.status().role()).isEqualTo(NodeRole.FOLLOWER);
    runHeartbeats(20, SILENT, SILENT);
    assertThat(effects(Effect.Send.class))
        .anyMatch(send -> send.message() instanceof Message.PreVote);
  }

  @Test
  void leaderThatCouldNotReplicateDeclinesLeadershipForAWhile() {
    writeTo();
    runHeartbeats(55, "applied=1", "applied=1");
    step("Heartbeat from=n2 term=3 replication=1 round=1");
    step("Durable write=2");
    world.advance(200 * HEARTBEAT_NANOS);
    step("Heartbeat from=n2 term=3 replication=1 round=2");
    assertThat(effects(Effect.Send.class))
        .filteredOn(send -> send.message() instanceof Message.HeartbeatReply)
        .extracting("message.declinesLeadership")
        .containsExactly(true, false);
  }

  @Test
  void hungLeaderPrefersAWillingVoter() {
    writeTo("n2", "n3");
    runHeartbeats(60, DECLINING, "applied=2");
    assertThat(successors()).containsExactly("n3");
  }

  @Test
  void hungLeaderFallsBackOnAVoterThatDeclines() {
    writeTo("n2", "n3");
    runHeartbeats(60, DECLINING, "applied=1");
    assertThat(successors()).containsExactly("n2");
  }

  @Test
  void leaderServesReadsWhenAllDisksAreFull() {
    step("Propose ticket=1 count=1 bytes=9");
    step("DiskSpace available=false");
    runHeartbeats(100, FULL, FULL);
    step("Read ticket=2 count=1");
    reply("n2", round, FULL);
    step("Propose ticket=3 count=1 bytes=9");
    assertThat(effects).contains(new Effect.ReadsReady(2, 1));
    assertThat(effects(Effect.Refuse.class)).singleElement().asString().contains("DiskFull");
  }

  @Test
  void fullLeaderStaysIfItsOnlySuccessorCouldNotCommit() {
    step("DiskSpace available=false");
    runHeartbeats(30, "applied=1", FULL);
    assertThat(successors()).isEmpty();
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);
  }

  @Test
  void fullLeaderStaysUntilANeededVoterHasRepliedInItsTerm() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3, term 2, log 1@2, probing, match n2=1");
    step("DiskSpace available=false");
    runHeartbeats(30, "applied=1", SILENT);
    assertThat(successors()).isEmpty();
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);

    runHeartbeats(2, "applied=1", "applied=0");
    acknowledge(2, "n2", "n3");
    runHeartbeats(2, "applied=1", "applied=1");
    assertThat(world.status().role()).isEqualTo(NodeRole.FOLLOWER);
  }

  @Test
  void fullLeaderGivesWayIfANeededVoterNeverConnects() {
    world = ScenarioSetup.world("n1 leader of n1 n2 n3, term 2, log 1@2, probing, match n2=1");
    step("DiskSpace available=false");
    runHeartbeats(70, "applied=1", SILENT);
    assertThat(world.status().role()).isEqualTo(NodeRole.FOLLOWER);
  }

  @Test
  void fullLeaderStaysUntilTheOthersHaveAppliedItsEntries() {
    writeTo("n2", "n3");
    step("Applied index=2");
    step("DiskSpace available=false");
    runHeartbeats(30, "applied=2", "applied=1");
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);

    runHeartbeats(2, "applied=2", "applied=2");
    acknowledge(3, "n2", "n3");
    runHeartbeats(2, "applied=2", "applied=2");
    assertThat(world.status().role()).isEqualTo(NodeRole.FOLLOWER);
  }

  @Test
  void fullLeaderStaysIfItsProbeFillsAVoter() {
    step("DiskSpace available=false");
    runHeartbeats(6, "applied=1", "applied=1");
    acknowledge(2, "n2", "n3");
    runHeartbeats(30, "applied=1", FULL);
    runHeartbeats(30, "applied=1", SILENT);
    assertThat(effects(Effect.AppendOwn.class)).hasSize(1);
    assertThat(successors()).isEmpty();
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);
  }

  @Test
  void fullLeaderNeedsTheSameProofToGiveWayForAnotherReason() {
    step("Applied index=1");
    step("DiskSpace available=false");
    step("Drain drained=true");
    runHeartbeats(6, "applied=1", "applied=1");
    runHeartbeats(30, "applied=1", FULL);
    assertThat(effects(Effect.TransferInProgress.class)).isEmpty();
  }

  @Test
  void fullLeaderGivesWayIfItCannotDeliverItsProbe() {
    step("DiskSpace available=false");
    runHeartbeats(12, "applied=1", "applied=1");
    assertThat(world.status().role()).isEqualTo(NodeRole.FOLLOWER);
  }

  @Test
  void waitingForSpaceIsNoStall() {
    step("Propose ticket=1 count=1 bytes=9");
    step("DiskSpace available=false");
    runHeartbeats(30, FULL, FULL);
    step("DiskSpace available=true");
    runHeartbeats(2, FULL, FULL);
    assertThat(world.status().role()).isEqualTo(NodeRole.LEADER);
  }

  @Test
  void removalIsRefusedIfANeededVoterIsFull() {
    assertChangeRefused("[Remove{id=n2}]", "applied=1", FULL, "disk is full");
  }

  @Test
  void removalIsRefusedIfANeededVoterStoresNoEntries() {
    writeTo("n2");
    assertChangeRefused("[Remove{id=n2}]", "applied=2", "applied=1", "'n3' is not keeping up");
  }

  @Test
  void removalOfTheOnlyVoterThatAppliesIsRefused() {
    writeTo("n2", "n3");
    step("Applied index=2");
    assertChangeRefused("[Remove{id=n1}]", "applied=1", "applied=1", "behind in applying");
  }

  @Test
  void moveOfANeededVoterIsRefused() {
    assertChangeRefused("[Move{id=n2 address=typo}]", "applied=1", SILENT, "new address");
  }

  @Test
  void moveOfAnUnreachableVoterIsAccepted() {
    runHeartbeats(15, "applied=1", SILENT);
    step(CHANGE + "[Move{id=n3 address=elsewhere}]");
    assertThat(effects(Effect.AppendOwn.class)).hasSize(1);
  }

  @Test
  void distantMemberStaysReachableUnderAStreamOfReads() {
    int roundsInFlight = 300;
    for (int i = 0; i < 1_500; i++) {
      world.advance(1_000_000);
      step("Read ticket=1 count=1");
      reply("n2", round, "applied=1");
      reply("n3", round - roundsInFlight, round > roundsInFlight ? "applied=1" : SILENT);
    }
    step("Transfer ticket=2 to=n3");
    assertThat(successors()).containsExactly("n3");
  }

  @Test
  void disconnectedPeerIsNotReportedAsConnectedButSilent() {
    step("Connected peer=n3");
    step("ReplicaIdentified id=n3");
    runHeartbeats(40, "applied=1", SILENT);
    assertThat(effects(Effect.Reset.class)).isEmpty();
  }

  @Test
  void silenceOfAReturningPeerCountsFromItsHandshake() {
    step("Connected peer=n3");
    step("ReplicaIdentified id=n3");
    runHeartbeats(40, "applied=1", SILENT);

    step(
        "ReplicaIdentified id=n3 "
            + "directory=ReplicaInfo{incarnation=3 featureLevel=1 applicationLevel=1}");
    runHeartbeats(29, "applied=1", SILENT);
    assertThat(effects(Effect.Reset.class)).isEmpty();

    runHeartbeats(2, "applied=1", SILENT);
    assertThat(effects(Effect.Reset.class)).hasSize(1);
  }

  @Test
  void soleVoterWaitsForItsDepartingLeader() {
    world = ScenarioSetup.world("n1 follower of n1 n2:learner, term 2");
    step("Heartbeat from=n2 term=9 replication=1 round=1");
    step("Durable write=1");
    runHeartbeats(5, SILENT, SILENT);
    assertThat(world.status().term()).isEqualTo(9);
    runHeartbeats(20, SILENT, SILENT);
    assertThat(world.status().term()).isEqualTo(10);
  }

  @Test
  void drainLeavesARunningTransferAlone() {
    step("Transfer ticket=1 to=n2");
    step("Drain drained=true");
    runHeartbeats(5, "applied=1", "applied=1");
    assertThat(effects(Effect.TransferInProgress.class)).hasSize(1);
    assertThat(successors()).containsExactly("n2");
  }

  /// A new entry would leave the successor's log behind, and cost it the election.
  @Test
  void overloadedLeaderAppendsNothingDuringATransfer() {
    step("Applied index=1");
    step("Transfer ticket=1 to=n2");
    step("StateMachineOverloaded overloaded=true");
    assertThat(world.status().last().index()).isOne();
  }

  @Test
  void followerIgnoresPreVotesForAsLongAsHeartbeatsArrive() {
    world = ScenarioSetup.world("n1 follower of n1 n2 n3, term 2");
    for (int beat = 1; beat <= 30; beat++) {
      world.advance(HEARTBEAT_NANOS);
      step("Heartbeat from=n2 term=2 replication=1 round=" + beat);
    }
    effects.clear();
    step("PreVote from=n3 term=3");
    assertThat(effects(Effect.Send.class)).isEmpty();

    world.advance(10 * HEARTBEAT_NANOS);
    step("PreVote from=n3 term=3");
    assertThat(effects(Effect.Send.class)).hasSize(1);
  }
}
