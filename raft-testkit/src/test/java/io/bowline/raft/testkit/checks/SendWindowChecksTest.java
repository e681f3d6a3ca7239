package io.bowline.raft.testkit.checks;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static io.bowline.raft.testkit.checks.GhostGroup.commands;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.NodeSettings;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The window's check is seen to fail, and the nearest legal case to pass. */
class SendWindowChecksTest {
  private static final ConfiguredNodeLimits BOUNDS = NodeSettings.calm().bounds();
  private static final long MESSAGES = BOUNDS.maxInflightMessages();
  private static final long BYTES = BOUNDS.maxInflightBytes();

  private final SendWindowChecks windows =
      new SendWindowChecks(new Simulation(1), new ConfiguredNodeLimits[] {BOUNDS, BOUNDS});

  private void sends(long first, EntryBatch entries) {
    windows.sent(
        0, 1, new Message.AppendEntries(Names.id(0), 5, 1, new EntryId(first - 1, 1), entries, 0));
  }

  private void sendsOne(long index) {
    sends(index, commands(index, 5, 1, 1));
  }

  private void answers(boolean matched, long index) {
    windows.received(
        1, 0, false, new Message.AppendReply(Names.id(1), 5, 1, matched, index, index, List.of()));
  }

  private void fill() {
    for (long index = 1; index <= MESSAGES; index++) {
      sendsOne(index);
    }
  }

  @Test
  void noMoreMessagesAreInFlightThanConfigured() {
    fill();

    assertSeen("WINDOW_BOUND", () -> sendsOne(MESSAGES + 1));
    answers(true, 1);
    sendsOne(MESSAGES + 1);
  }

  @Test
  void noMoreBytesAreInFlightThanConfigured() {
    int frames = (int) (BYTES / commands(1, 5, 1, 1).byteLength()) + 1;
    sends(1, commands(1, 5, frames, 1)); // over the bound at once: the window was empty

    assertSeen("WINDOW_BOUND", () -> sendsOne(frames + 1));
    answers(true, frames);
    sendsOne(frames + 1);
  }

  @Test
  void aLeaderThatBeginsAnewHasNothingInFlight() {
    fill();
    sendsOne(2); // what was in flight counts as lost
    sends(2, EntryBatch.EMPTY); // a probe
    for (long index = 2; index <= MESSAGES + 1; index++) {
      sendsOne(index);
    }

    assertSeen("WINDOW_BOUND", () -> sendsOne(MESSAGES + 2));
    answers(false, 1);
    sendsOne(MESSAGES + 2);
  }

  @Test
  void whatIsSentAgainBehindItsAnswerIsNotInFlight() {
    fill();
    answers(true, MESSAGES); // it waits for the leader's next turn
    sendsOne(MESSAGES);
    for (long index = MESSAGES + 1; index <= 2 * MESSAGES; index++) {
      sendsOne(index);
    }

    assertSeen("WINDOW_BOUND", () -> sendsOne(2 * MESSAGES + 1));
  }
}
