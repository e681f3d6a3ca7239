package io.bowline.raft.testkit.checks.safety;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Names;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that sending a term, vote or acknowledgement is a violation until the underlying write is
/// durable.
class PersistBeforeSendChecksTest {
  private static final NodeId N1 = Names.id(0);
  private static final NodeId N2 = Names.id(1);
  private static final String PERSIST = "PERSIST_BEFORE_SEND";

  private final CheckerFixture group = new CheckerFixture(3);

  /// Asserts that the action is a violation before the term and vote are fsynced, and legal
  /// afterwards.
  private void assertRequiresDurableBallot(int slot, Ballot ballot, Runnable action) {
    group.on(slot).blockFsyncs();
    group.on(slot).saveBallot(ballot);
    assertViolation(PERSIST, action::run);
    group.on(slot).releaseFsyncs();
    action.run();
  }

  @Test
  void voteMustBeDurableBeforeReply() {
    Message vote = new Message.VoteReply(N2, 5, true);

    assertRequiresDurableBallot(
        1, new Ballot(5, CheckerFixture.peer(0)), () -> group.protocol.sent(1, 0, vote));
  }

  @Test
  void detectsVoteThatDiffersFromSavedVote() {
    group.on(1).vote(5, 2);

    group.protocol.sent(1, 2, new Message.VoteReply(N2, 5, true));
    assertViolation(PERSIST, () -> group.protocol.sent(1, 0, new Message.VoteReply(N2, 5, true)));
  }

  @Test
  void voteRejectionRequiresOnlyDurableTerm() {
    Message refusal = new Message.VoteReply(N2, 5, false);

    assertRequiresDurableBallot(1, new Ballot(5, null), () -> group.protocol.sent(1, 0, refusal));
  }

  @Test
  void voteRequestRequiresDurableSelfVote() {
    Message ask = new Message.RequestVote(N1, 5, EntryId.ZERO, false);

    assertRequiresDurableBallot(0, new Ballot(5, CheckerFixture.peer(0)), () -> group.send(0, ask));
  }

  @Test
  void leadershipRequiresDurableSelfVote() {
    assertRequiresDurableBallot(
        0,
        new Ballot(5, CheckerFixture.peer(0)),
        () -> group.protocol.persistence().checkNewLeader(0, 5));
    group.elect(1, 6);
    assertRequiresDurableBallot(
        1, new Ballot(6, CheckerFixture.peer(1)), () -> group.send(1, heartbeat(1, 6)));
  }

  @Test
  void replyRequiresDurableTerm() {
    Message reply = new Message.HeartbeatReply(N2, 5, 1, 1, 0, false, 0, false);
    Message refusal = new Message.AppendReply(N2, 6, 1, false, 0, 0, List.of());

    assertRequiresDurableBallot(1, new Ballot(5, null), () -> group.protocol.sent(1, 0, reply));
    assertRequiresDurableBallot(1, new Ballot(6, null), () -> group.protocol.sent(1, 0, refusal));
  }

  @Test
  void acknowledgementRequiresDurableEntries() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    group.on(1).vote(1, 0);
    Message match = new Message.AppendReply(N2, 1, 1, true, 3, 3, List.of());
    group.on(1).blockFsyncs();
    group.on(1).append(1, 1, 3);

    assertViolation(PERSIST, () -> group.protocol.sent(1, 0, match));
    group.on(1).releaseFsyncs();

    group.protocol.sent(1, 0, match);
  }

  @Test
  void detectsAcknowledgementOfConflictingEntries() {
    group.on(1).vote(1, 1);
    group.on(1).append(1, 1, 3);
    group.makeLeader(0, 2);
    group.on(0).append(1, 2, 3);
    group.on(1).vote(2, 0);
    Message match = new Message.AppendReply(N2, 2, 1, true, 2, 3, List.of());

    // The follower's entry at index 2 has term 1, but the leader's has term 2.
    assertViolation(PERSIST, () -> group.protocol.sent(1, 0, match));
    group.on(1).append(1, 2, 2);

    group.protocol.sent(1, 0, match);
  }

  @Test
  void detectsMessageAfterFailedWrite() {
    group.on(1).vote(1, 0);
    group.on(1).disk().failFsyncs(1);
    group.on(1).append(1, 1, 1);
    Message reply = new Message.HeartbeatReply(N2, 1, 1, 1, 0, false, 0, false);

    assertThat(group.on(1).hasFailed()).isTrue();
    // Sending is allowed briefly, until the rest of the node learns of the failed write.
    group.protocol.sent(1, 0, reply);
    group.simulation.run(Duration.ofMillis(600));
    assertViolation(FailureKind.BOWLINE, "FENCE", () -> group.protocol.sent(1, 0, reply));
  }

  @Test
  void restartAllowsSendingAfterFailedWrite() {
    group.on(1).vote(1, 0);
    group.on(1).disk().failFsyncs(1);
    group.on(1).append(1, 1, 1);
    Message reply = new Message.HeartbeatReply(N2, 1, 1, 1, 0, false, 0, false);
    group.protocol.sent(1, 0, reply);
    group.on(1).powerCut();
    group.on(1).open();
    group.simulation.run(Duration.ofMillis(600));

    assertThatCode(() -> group.protocol.sent(1, 0, reply)).doesNotThrowAnyException();
  }

  @Test
  void detectsLeaderStalledForTwoElectionTimeouts() {
    group.makeLeader(0, 1);
    group.on(0).blockFsyncs();
    group.on(0).append(1, 1, 1);
    group.simulation.run(Duration.ofSeconds(2));

    group.send(0, heartbeat(0, 1));
    group.simulation.run(Duration.ofMillis(800));
    assertViolation(FailureKind.OVERRUN, "STALLED_LEADER", () -> group.send(0, heartbeat(0, 1)));
  }

  /// A sole voter sends nothing while its disk is full, but may add a learner right afterwards.
  @Test
  void waitForDiskSpaceDoesNotCountAsAStall() {
    group.makeLeader(0, 1);
    group.on(0).blockFsyncs();
    group.on(0).append(1, 1, 1);
    var space = group.on(0).checks().writes().observeFreeSpace(_ -> {});
    space.diskSpaceChanged(new IOException("no space left"));
    group.simulation.run(Duration.ofSeconds(4));
    space.diskSpaceChanged(null);
    group.simulation.run(Duration.ofSeconds(2));

    group.send(0, heartbeat(0, 1));
    group.simulation.run(Duration.ofMillis(800));
    assertViolation(FailureKind.OVERRUN, "STALLED_LEADER", () -> group.send(0, heartbeat(0, 1)));
  }

  @Test
  void detectsFullLeaderThatOtherVotersCouldReplace() {
    assertViolation(FailureKind.OVERRUN, "STALLED_LEADER", this::leadWithFullDisk);
  }

  @Test
  void fullLeaderMayStayWhileOnlyTheReplacementOfALostVoterReplies() {
    group.on(2).replaceByAnEmptyDisk();

    assertThatCode(this::leadWithFullDisk).doesNotThrowAnyException();
  }

  /// Makes n1 lead with a full disk for five timeouts, while both other nodes answer it.
  private void leadWithFullDisk() {
    group.makeLeader(0, 1);
    group.on(0).reportFullDisk();
    for (int round = 2; round < 52; round++) {
      group.send(0, new Message.Heartbeat(N1, 1, 1, round, 0, 0));
      for (int slot = 1; slot < 3; slot++) {
        Message reply = new Message.HeartbeatReply(Names.id(slot), 1, 1, round, 0, false, 0, false);
        group.protocol.persistence().received(slot, 0, reply);
      }
      group.simulation.run(Duration.ofMillis(100));
    }
  }

  @Test
  void pauseDoesNotCountAsDiskStall() {
    group.makeLeader(0, 1);
    group.on(0).blockFsyncs();
    group.on(0).append(1, 1, 1);
    group.protocol.persistence().paused(0, 2_500_000_000L);
    group.simulation.run(Duration.ofMillis(2_900));

    assertThatCode(() -> group.send(0, heartbeat(0, 1))).doesNotThrowAnyException();
  }
}
