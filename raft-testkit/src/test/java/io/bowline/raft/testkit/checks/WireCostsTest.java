package io.bowline.raft.testkit.checks;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static io.bowline.raft.testkit.checks.GhostGroup.commands;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.TermRun;
import io.bowline.raft.testkit.cluster.NodeSettings;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Messages without a reason are seen, and the nearest ones that have one pass. */
class WireCostsTest {
  private static final NodeBounds BOUNDS = NodeSettings.calm().bounds();
  private static final Duration HEARTBEAT = Duration.ofNanos(BOUNDS.heartbeatNanos());

  private static final EntryId ID = new EntryId(2, 1);

  private final Simulation simulation = new Simulation(1);
  private final WireCosts costs = new WireCosts(simulation, new NodeBounds[] {BOUNDS, BOUNDS});

  private int replication = 1;

  private void sends(long first, EntryBatch entries) {
    EntryId prev = new EntryId(first - 1, 1);
    costs.sent(0, 1, new Message.AppendEntries(Names.id(0), 5, replication, prev, entries, 0));
  }

  private void sendsOne(long index) {
    sends(index, commands(index, 5, 1, 1));
  }

  private void answers(boolean matched, long index) {
    List<TermRun> none = List.of();
    costs.received(
        1,
        0,
        false,
        new Message.AppendReply(Names.id(1), 5, replication, matched, index, index, none));
  }

  private void beats(long round) {
    beats(5, round);
  }

  private void beats(long term, long round) {
    costs.sent(0, 1, new Message.Heartbeat(Names.id(0), term, 1, round, 0, 0));
  }

  private static Message replyTo(long round) {
    return new Message.HeartbeatReply(Names.id(1), 5, 1, round);
  }

  @Test
  void aLeaderThatProbesWaitsForAnAnswer() {
    sendsOne(1);

    assertSeen("ONE_PROBE", () -> sendsOne(1));
    answers(false, 0);
    sendsOne(1);
    assertSeen("ONE_PROBE", () -> sends(1, EntryBatch.EMPTY));
    simulation.run(HEARTBEAT); // a send that has failed is made again
    sendsOne(1);
    answers(true, 1);
    sendsOne(2);
    sendsOne(3); // it knows now where its peer stands
  }

  @Test
  void aWindowIsDoubtedOnlyWhenItHasStalled() {
    sendsOne(1);
    answers(true, 1);
    sendsOne(2);
    assertSeen("SENT_ONCE", () -> sends(3, EntryBatch.EMPTY));

    simulation.run(HEARTBEAT.multipliedBy(3));
    sends(3, EntryBatch.EMPTY);
    assertSeen("SENT_ONCE", () -> sends(3, EntryBatch.EMPTY));
  }

  @Test
  void entriesThatWereReadForAnOlderReplicationLeaveLate() {
    replication = 2;
    sendsOne(2);
    replication = 1;
    sendsOne(2);
    replication = 2;
    answers(true, 2);

    sendsOne(3);
    sendsOne(4); // it probes no more
  }

  @Test
  void soDoesAPartOfASnapshot() {
    replication = 2;
    sendsOne(2);
    answers(true, 2);
    SnapshotId id = new SnapshotId(0, 1);
    costs.sent(
        0, 1, new Message.SnapshotChunk(Names.id(0), 5, 1, id, ID, 9, 0, Payload.of(new byte[9])));

    sendsOne(3);
    sendsOne(4); // it probes no more
  }

  @Test
  void entriesAreSentOnceUnlessTheyWereRefusedOrLost() {
    sendsOne(1);
    answers(true, 1);
    sendsOne(2);
    sendsOne(3);

    assertSeen("SENT_ONCE", () -> sendsOne(2));
    answers(false, 1);
    sendsOne(2);
    sendsOne(2); // an answer to what was sent before came behind the refusal
    assertSeen("SENT_ONCE", () -> sendsOne(2));
  }

  @Test
  void entriesThatTheTransportDidNotTakeWereNotSent() {
    sendsOne(1);
    answers(true, 1);
    sendsOne(2);
    sendsOne(3);
    costs.refused(0, 1, new Message.AppendEntries(Names.id(0), 5, 1, ID, commands(3, 5, 1, 1), 0));
    sendsOne(3);

    assertSeen("SENT_ONCE", () -> sendsOne(3));
  }

  @Test
  void anOverdueAnswerToAProbeMayBeHeardBehindTheNextProbe() {
    sends(3, EntryBatch.EMPTY);
    simulation.run(HEARTBEAT.multipliedBy(3));
    answers(true, 2);
    sendsOne(3); // the first probe counts as lost
    sendsOne(3); // its answer has its turn

    assertSeen("SENT_ONCE", () -> sendsOne(3));
  }

  @Test
  void entriesThatNobodyTakesGoAgainAfterGrowingPauses() {
    for (int heartbeats : new int[] {3, 6, 12, 4}) {
      sendsOne(1);
      simulation.run(HEARTBEAT.multipliedBy(heartbeats));
    }
    assertSeen("PAUSES_GROW", () -> sendsOne(1));

    answers(false, 0);

    sendsOne(1);
  }

  @Test
  void aWindowThatDoesNotMoveIsLost() {
    sendsOne(1);
    answers(true, 1);
    sendsOne(2);
    for (int index = 3; index < 9; index++) {
      simulation.run(HEARTBEAT.dividedBy(2)); // what is new goes out meanwhile
      sendsOne(index);
    }
    sendsOne(2);

    answers(true, 2);
    sendsOne(3);
    sendsOne(3);
    assertSeen("SENT_ONCE", () -> sendsOne(3));
  }

  @Test
  void aHeartbeatIsDueOrServesReads() {
    beats(1);
    beats(2); // a read came

    assertSeen("HEARTBEAT_DUE", () -> beats(3));
    costs.received(1, 0, false, replyTo(2));
    beats(3);
    simulation.run(HEARTBEAT);
    beats(4);
    beats(6, 1); // elected again
    beats(6, 2);
    assertSeen("HEARTBEAT_DUE", () -> beats(6, 3));
  }

  @Test
  void nobodyAnswersWithoutBeingAsked() {
    beats(1);
    assertSeen("ANSWERED_ONCE", () -> costs.sent(1, 0, replyTo(1))); // it has not arrived

    WireCosts others = new WireCosts(simulation, new NodeBounds[2]);
    others.received(0, 1, false, new Message.Heartbeat(Names.id(0), 5, 1, 1, 0, 0));
    others.sent(1, 0, replyTo(1));
    assertSeen("ANSWERED_ONCE", () -> others.sent(1, 0, replyTo(1)));
  }
}
