package io.bowline.raft.testkit.checks.leader;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.calls.ReadChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.safety.AppliedIndexTracker;
import io.bowline.raft.testkit.checks.safety.CheckerFixture;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the simulator's checks of leases, ReadIndex and leadership transfer. Each check must fail
/// on wrong behaviour and pass on similar correct behaviour.
class LeadershipChecksTest {
  private static final long SECOND = 1_000_000_000L;
  private static final EntryId NOTHING = new EntryId(0, 0);

  private final CheckerFixture group = new CheckerFixture(3);
  private final ReadChecks reads;
  private final LeadershipTransferChecks transfers;
  private boolean transferRequested;

  LeadershipChecksTest() {
    ConfiguredNodeLimits[] bounds = new ConfiguredNodeLimits[3];
    Arrays.fill(bounds, NodeSettings.faultFree().bounds());
    reads =
        new ReadChecks(
            group.simulation,
            group.protocol,
            new LeaderStepDownChecks(group.simulation, group.protocol, bounds),
            3);
    transfers =
        new LeadershipTransferChecks(
            group.simulation, group.protocol, bounds, _ -> transferRequested);
    advanceMillis(20_000);
  }

  private void advanceMillis(long millis) {
    group.simulation.run(Duration.ofMillis(millis));
  }

  private void deliver(int from, int to, Message message) {
    for (SimulatedNetwork.Observer checks : List.of(reads, transfers)) {
      checks.sent(from, to, message);
      checks.received(from, to, false, message);
    }
  }

  private void round(long round, long promised) {
    deliver(0, 1, new Message.Heartbeat(Names.id(0), 1, 1, round, 0, promised));
    deliver(1, 0, new Message.HeartbeatReply(Names.id(1), 1, 1, round, 0, false, promised, false));
  }

  /// Writes a membership on n1 and n2 that enables leases and gives n2 a higher priority.
  private void enableLeasesAndPriority() {
    Membership record = group.record();
    List<Member> members = new ArrayList<>(record.members());
    members.set(1, members.get(1).described(1, List.of()));
    Membership next =
        new Membership(members, ClusterSettings.withLeases(record.settings(), SECOND));
    for (int slot = 0; slot < 2; slot++) {
      group.on(slot).saveBallot(new Ballot(1, null));
      group.on(slot).append(CheckerFixture.membershipEntry(1, 1, next));
    }
  }

  private void acknowledgeLog() {
    deliver(1, 0, new Message.AppendReply(Names.id(1), 1, 1, true, 1, 1, List.of()));
  }

  private void timeoutNow(int to) {
    deliver(0, to, new Message.TimeoutNow(Names.id(0), 1));
  }

  private void grantVote() {
    deliver(1, 2, new Message.VoteReply(Names.id(1), 2, true));
  }

  private void readByLease() {
    reads.checkRead(0, group.simulation.now(), ReadMode.lease());
  }

  @Test
  void voterMayGrantALeaseOnlyIfTheSettingsOnItsDiskAllowIt() {
    assertViolation("PROMISE_IS_DURABLE", () -> round(1, SECOND));
  }

  @Test
  void detectsVoteOrCampaignDuringLeaseGrant() {
    enableLeasesAndPriority();
    round(1, SECOND);
    advanceMillis(900);

    assertViolation("PROMISE_KEPT", this::grantVote);
    assertViolation(
        "PROMISE_KEPT", () -> deliver(1, 2, new Message.PreVote(Names.id(1), 2, NOTHING)));
  }

  @Test
  void leaseGrantEndsOnExpiryOrRelease() {
    enableLeasesAndPriority();
    round(1, SECOND);
    advanceMillis(1_000);
    assertThatCode(this::grantVote).doesNotThrowAnyException();

    transferRequested = true;
    round(2, SECOND);
    deliver(0, 1, new Message.Release(Names.id(0), 1));
    assertThatCode(this::grantVote).doesNotThrowAnyException();
  }

  @Test
  void restartedVoterMayForgetItsGrantOnlyAfterALowerBoundIsCommitted() {
    grantLeaseAndAppendLowerBound();
    group.protocol.elections().started(1);
    assertViolation("PROMISE_KEPT", this::grantVote);

    group.protocol.committed(0, 3);
    assertThatCode(this::grantVote).doesNotThrowAnyException();
  }

  @Test
  void runningVoterKeepsItsGrantAfterALowerBoundIsCommitted() {
    grantLeaseAndAppendLowerBound();
    group.protocol.committed(0, 3);

    assertViolation("PROMISE_KEPT", this::grantVote);
  }

  /// Leaves the lower bound uncommitted, at index 3.
  private void grantLeaseAndAppendLowerBound() {
    group.makeLeader(0, 1);
    group.on(1).vote(1, 0);
    group.on(0).append(1, 1, 1);
    group.on(1).append(1, 1, 1);
    group.protocol.committed(0, 1);
    appendLeaseBound(2, SECOND);
    round(2, SECOND);
    advanceMillis(1);
    group.protocol.committed(0, 2);
    appendLeaseBound(3, 0);
  }

  private void appendLeaseBound(long index, long nanos) {
    Membership record = group.record();
    Membership next =
        new Membership(record.members(), ClusterSettings.withLeases(record.settings(), nanos));
    for (int slot = 0; slot < 2; slot++) {
      group.on(slot).append(CheckerFixture.membershipEntry(index, 1, next));
    }
  }

  @Test
  void leadersLeaseExpiresBeforeTheVotersPromisesDo() {
    enableLeasesAndPriority();
    round(1, SECOND);
    advanceMillis(900);
    assertThatCode(this::readByLease).doesNotThrowAnyException();

    advanceMillis(80);
    assertViolation("LEASE_IN_HAND", this::readByLease);
  }

  @Test
  void detectsLeaseReadAfterTheLeaderReleasedItsLease() {
    enableLeasesAndPriority();
    round(1, SECOND);
    transferRequested = true;
    deliver(0, 1, new Message.Release(Names.id(0), 1));
    round(2, SECOND);
    advanceMillis(1);

    assertViolation("LEASE_IN_HAND", this::readByLease);
  }

  @Test
  void readIndexReplyRequiresLaterHeartbeatRound() {
    Message answer = new Message.ReadIndexReply(Names.id(0), 1, 7, 1);
    deliver(0, 1, new Message.Heartbeat(Names.id(0), 1, 1, 1, 0, 0));
    advanceMillis(1);
    deliver(
        // The request has an older term, so the requester does not count towards the quorum that
        // confirms the leader.
        2, 0, new Message.ReadIndex(Names.id(2), 0, 7));
    deliver(1, 0, new Message.HeartbeatReply(Names.id(1), 1, 1, 1, 0, false, 0, false));
    assertViolation("QUESTION_CONFIRMED", () -> deliver(0, 2, answer));

    round(2, 0);
    assertThatCode(() -> deliver(0, 2, answer)).doesNotThrowAnyException();
  }

  @Test
  void readIndexNeedsNoHeartbeatsWhenLeaderAndRequesterFormAQuorum() {
    deliver(2, 0, new Message.ReadIndex(Names.id(2), 1, 7));

    assertThatCode(() -> deliver(0, 2, new Message.ReadIndexReply(Names.id(0), 1, 7, 1)))
        .doesNotThrowAnyException();
  }

  @Test
  void detectsTwoReadIndexRequestsWithTheSameRequestNumber() {
    deliver(2, 0, new Message.ReadIndex(Names.id(2), 1, 7));
    deliver(1, 0, new Message.ReadIndex(Names.id(1), 1, 7));

    assertViolation(
        "QUESTION_IS_NEW", () -> deliver(2, 1, new Message.ReadIndex(Names.id(2), 2, 7)));
  }

  @Test
  void timeoutNowRequiresCaughtUpTargetAndReleasedLease() {
    enableLeasesAndPriority();
    transferRequested = true;
    round(1, SECOND);
    assertViolation("SUCCESSOR_HAS_ALL", () -> timeoutNow(1));

    acknowledgeLog();
    assertViolation("RELEASED_FIRST", () -> timeoutNow(1));

    deliver(1, 0, new Message.ReleaseReply(Names.id(1), 1));
    assertThatCode(() -> timeoutNow(1)).doesNotThrowAnyException();
  }

  @Test
  void automaticLeadershipTransferNeedsAHigherPriorityTargetAndAWaitingPeriod() {
    enableLeasesAndPriority();
    round(1, 0);
    acknowledgeLog();
    advanceMillis(8_000);
    assertViolation("HAND_OVER_HAS_REASON", () -> timeoutNow(2));
    assertViolation("YIELDS_SELDOM", () -> timeoutNow(1));

    advanceMillis(2_000);
    assertThatCode(() -> timeoutNow(1)).doesNotThrowAnyException();
    advanceMillis(5_000);
    assertViolation("YIELDS_SELDOM", () -> timeoutNow(1));
  }

  @Test
  void detectsPriorityTransferToRecentlyStartedNode() {
    enableLeasesAndPriority();
    round(1, 0);
    acknowledgeLog();
    advanceMillis(5_000);
    group.protocol.elections().started(1);
    advanceMillis(5_000);

    assertViolation("YIELDS_TO_THE_STEADY", () -> timeoutNow(1));
  }

  @Test
  void waitForAnIndexMaySucceedOnlyAfterTheRequestedVotersAppliedIt() {
    AppliedIndexTracker applied = group.protocol.applied();
    applied.applied(0, 5);
    assertViolation("WATCH_IS_TRUE", () -> applied.requireApplied(0, 5, Reach.MAJORITY, 0));

    applied.applied(2, 5);
    assertThatCode(() -> applied.requireApplied(0, 5, Reach.MAJORITY, 0))
        .doesNotThrowAnyException();
    assertViolation("WATCH_IS_TRUE", () -> applied.requireApplied(0, 5, Reach.ALL_VOTERS, 0));
  }
}
