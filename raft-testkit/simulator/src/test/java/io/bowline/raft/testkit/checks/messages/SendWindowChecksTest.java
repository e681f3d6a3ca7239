package io.bowline.raft.testkit.checks.messages;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.commands;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the check that limits a leader's unacknowledged messages and bytes per follower. It must
/// fail above the limits and pass within them.
class SendWindowChecksTest {
  private static final ConfiguredNodeLimits BOUNDS = NodeSettings.faultFree().bounds();
  private static final long MESSAGES = BOUNDS.maxInflightMessages();
  private static final long BYTES = BOUNDS.maxInflightBytes();

  private final SendWindowChecks windows =
      new SendWindowChecks(new Simulation(1), new ConfiguredNodeLimits[] {BOUNDS, BOUNDS});

  private void send(long first, EntryBatch entries) {
    windows.sent(
        0, 1, new Message.AppendEntries(Names.id(0), 5, 1, new EntryId(first - 1, 1), entries, 0));
  }

  private void sendOne(long index) {
    send(index, commands(index, 5, 1, 1));
  }

  private void reply(boolean matched, long index) {
    windows.received(
        1, 0, false, new Message.AppendReply(Names.id(1), 5, 1, matched, index, index, List.of()));
  }

  private void fill() {
    for (long index = 1; index <= MESSAGES; index++) {
      sendOne(index);
    }
  }

  @Test
  void noMoreMessagesAreInFlightThanConfigured() {
    fill();

    assertViolation("WINDOW_BOUND", () -> sendOne(MESSAGES + 1));
    reply(true, 1);
    sendOne(MESSAGES + 1);
  }

  @Test
  void noMoreBytesAreInFlightThanConfigured() {
    int frames = (int) (BYTES / commands(1, 5, 1, 1).byteLength()) + 1;
    // A single batch may exceed the byte limit if nothing else is in flight.
    send(1, commands(1, 5, frames, 1));

    assertViolation("WINDOW_BOUND", () -> sendOne(frames + 1));
    reply(true, frames);
    sendOne(frames + 1);
  }

  @Test
  void inFlightCountResetsAfterARetransmissionAnEmptyAppendOrARejection() {
    fill();
    sendOne(2); // After a retransmission, the earlier messages no longer count as in flight.
    send(2, EntryBatch.EMPTY); // An empty AppendEntries (a probe) also resets the in-flight count.
    for (long index = 2; index <= MESSAGES + 1; index++) {
      sendOne(index);
    }

    assertViolation("WINDOW_BOUND", () -> sendOne(MESSAGES + 2));
    reply(false, 1);
    sendOne(MESSAGES + 2);
  }

  @Test
  void rejectionThatIsProcessedLateExcusesOneProbe() {
    sendOne(1);
    reply(false, 3 * MESSAGES);
    for (long index = 1; index <= 2 * MESSAGES; index++) {
      sendOne(index);
    }

    assertViolation("WINDOW_BOUND", () -> sendOne(2 * MESSAGES + 1));
  }

  @Test
  void resentAcknowledgedEntryIsNotInFlight() {
    fill();
    // This acknowledgement reaches the leader, which may not have processed it when it next sends.
    reply(true, MESSAGES);
    sendOne(MESSAGES);
    for (long index = MESSAGES + 1; index <= 2 * MESSAGES; index++) {
      sendOne(index);
    }

    assertViolation("WINDOW_BOUND", () -> sendOne(2 * MESSAGES + 1));
  }
}
