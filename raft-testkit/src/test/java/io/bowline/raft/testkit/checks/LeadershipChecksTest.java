package io.bowline.raft.testkit.checks;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.ClusterSettings;
import io.bowline.raft.testkit.cluster.NodeSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Names;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that the lease, ReadIndex and leadership transfer checks detect violations and accept the
 * closest legal cases.
 */
class LeadershipChecksTest {
  private static final long SECOND = 1_000_000_000L;
  private static final EntryId NOTHING = new EntryId(0, 0);

  private final GhostGroup group = new GhostGroup(3);
  private final ReadChecks reads;
  private final LeadershipTransferChecks handOvers;
  private boolean isAsked;

  LeadershipChecksTest() {
    ConfiguredNodeLimits[] bounds = new ConfiguredNodeLimits[3];
    Arrays.fill(bounds, NodeSettings.calm().bounds());
    reads =
        new ReadChecks(
            group.simulation,
            group.protocol,
            new LeaderStepDownChecks(group.simulation, group.protocol, bounds),
            3);
    handOvers =
        new LeadershipTransferChecks(group.simulation, group.protocol, bounds, slot -> isAsked);
    pass(20_000);
  }

  private void pass(long millis) {
    group.simulation.run(Duration.ofMillis(millis));
  }

  private void say(int from, int to, Message message) {
    for (SimulatedNetwork.Observer checks : List.of(reads, handOvers)) {
      checks.sent(from, to, message);
      checks.received(from, to, false, message);
    }
  }

  private void round(long round, long promised) {
    say(0, 1, new Message.Heartbeat(Names.id(0), 1, 1, round, 0, promised));
    say(1, 0, new Message.HeartbeatReply(Names.id(1), 1, 1, round, 0, false, promised));
  }

  /** Writes a membership on n1 and n2 that enables leases and gives n2 a higher priority. */
  private void leasesAndAPriority() {
    Membership record = group.record();
    List<Member> members = new ArrayList<>(record.members());
    members.set(1, members.get(1).described(1, List.of()));
    Membership next =
        new Membership(members, ClusterSettings.withLeases(record.settings(), SECOND));
    for (int slot = 0; slot < 2; slot++) {
      group.on(slot).saves(new Ballot(1, null));
      group.on(slot).appends(GhostGroup.membershipEntry(1, 1, next));
    }
  }

  private void matches() {
    say(1, 0, new Message.AppendReply(Names.id(1), 1, 1, true, 1, 1, List.of()));
  }

  private void timeoutNow(int to) {
    say(0, to, new Message.TimeoutNow(Names.id(0), 1));
  }

  private void grants() {
    say(1, 2, new Message.VoteReply(Names.id(1), 2, true));
  }

  private void readByLease() {
    reads.read(0, group.simulation.now(), ReadMode.lease());
  }

  @Test
  void aPromiseNeedsABoundOnTheDisk() {
    assertSeen("PROMISE_IS_DURABLE", () -> round(1, SECOND));
  }

  @Test
  void whoHasPromisedNeitherVotesNorCampaigns() {
    leasesAndAPriority();
    round(1, SECOND);
    pass(900);

    assertSeen("PROMISE_KEPT", this::grants);
    assertSeen("PROMISE_KEPT", () -> say(1, 2, new Message.PreVote(Names.id(1), 2, NOTHING)));
  }

  @Test
  void aPromiseEndsWithItsTimeOrItsRelease() {
    leasesAndAPriority();
    round(1, SECOND);
    pass(1_000);
    assertThatCode(this::grants).doesNotThrowAnyException();

    isAsked = true;
    round(2, SECOND);
    say(0, 1, new Message.Release(Names.id(0), 1));
    assertThatCode(this::grants).doesNotThrowAnyException();
  }

  @Test
  void aLeaseEndsBeforeItsPromises() {
    leasesAndAPriority();
    round(1, SECOND);
    pass(900);
    assertThatCode(this::readByLease).doesNotThrowAnyException();

    pass(80);
    assertSeen("LEASE_IN_HAND", this::readByLease);
  }

  @Test
  void aLeaseEndsWithItsRelease() {
    leasesAndAPriority();
    round(1, SECOND);
    isAsked = true;
    say(0, 1, new Message.Release(Names.id(0), 1));
    round(2, SECOND);
    pass(1);

    assertSeen("LEASE_IN_HAND", this::readByLease);
  }

  @Test
  void aQuestionIsAnsweredBehindARoundThatBeganAfterIt() {
    Message answer = new Message.ReadIndexReply(Names.id(0), 1, 7, 1);
    say(0, 1, new Message.Heartbeat(Names.id(0), 1, 1, 1, 0, 0));
    pass(1);
    say(2, 0, new Message.ReadIndex(Names.id(2), 0, 7)); // an older term cannot confirm the leader
    say(1, 0, new Message.HeartbeatReply(Names.id(1), 1, 1, 1));
    assertSeen("QUESTION_CONFIRMED", () -> say(0, 2, answer));

    round(2, 0);
    assertThatCode(() -> say(0, 2, answer)).doesNotThrowAnyException();
  }

  @Test
  void whoIsAQuorumWithItsLeaderIsAnsweredWithoutARound() {
    say(2, 0, new Message.ReadIndex(Names.id(2), 1, 7));

    assertThatCode(() -> say(0, 2, new Message.ReadIndexReply(Names.id(0), 1, 7, 1)))
        .doesNotThrowAnyException();
  }

  @Test
  void noQuestionHasTheNumberOfAnother() {
    say(2, 0, new Message.ReadIndex(Names.id(2), 1, 7));
    say(1, 0, new Message.ReadIndex(Names.id(1), 1, 7));

    assertSeen("QUESTION_IS_NEW", () -> say(2, 1, new Message.ReadIndex(Names.id(2), 2, 7)));
  }

  @Test
  void aSuccessorHoldsAllAndIsToldBehindTheRelease() {
    leasesAndAPriority();
    isAsked = true;
    round(1, SECOND);
    assertSeen("SUCCESSOR_HAS_ALL", () -> timeoutNow(1));

    matches();
    assertSeen("RELEASED_FIRST", () -> timeoutNow(1));

    say(1, 0, new Message.ReleaseReply(Names.id(1), 1));
    assertThatCode(() -> timeoutNow(1)).doesNotThrowAnyException();
  }

  @Test
  void aLeaderYieldsOnlyToAHigherPriorityAndSeldom() {
    leasesAndAPriority();
    round(1, 0);
    matches();
    pass(8_000);
    assertSeen("HAND_OVER_HAS_REASON", () -> timeoutNow(2));
    assertSeen("YIELDS_SELDOM", () -> timeoutNow(1));

    pass(2_000);
    assertThatCode(() -> timeoutNow(1)).doesNotThrowAnyException();
    pass(5_000);
    assertSeen("YIELDS_SELDOM", () -> timeoutNow(1));
  }

  @Test
  void aLeaderYieldsToNobodyWhoHasStartedLately() {
    leasesAndAPriority();
    round(1, 0);
    matches();
    pass(5_000);
    group.protocol.elections().started(1);
    pass(5_000);

    assertSeen("YIELDS_TO_THE_STEADY", () -> timeoutNow(1));
  }

  @Test
  void aWatchIsDoneWhereItSays() {
    AppliedIndexTracker applied = group.protocol.applied();
    applied.applied(0, 5);
    assertSeen("WATCH_IS_TRUE", () -> applied.require(0, 5, Reach.MAJORITY, 0));

    applied.applied(2, 5);
    assertThatCode(() -> applied.require(0, 5, Reach.MAJORITY, 0)).doesNotThrowAnyException();
    assertSeen("WATCH_IS_TRUE", () -> applied.require(0, 5, Reach.ALL_VOTERS, 0));
  }
}
