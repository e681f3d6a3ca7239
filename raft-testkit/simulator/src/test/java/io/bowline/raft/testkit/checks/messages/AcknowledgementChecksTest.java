package io.bowline.raft.testkit.checks.messages;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.commands;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

class AcknowledgementChecksTest {
  private final AcknowledgementChecks checks = new AcknowledgementChecks(new Simulation(1), 2);

  private void deliver(int stream, long index) {
    EntryId prev = new EntryId(index - 1, 5);
    checks.received(
        0,
        1,
        false,
        new Message.AppendEntries(Names.id(0), 5, stream, prev, commands(index, 5, 1, 1), 0));
  }

  private void acknowledge(int stream, long index) {
    checks.sent(1, 0, new Message.AppendReply(Names.id(1), 5, stream, true, index, 9, List.of()));
  }

  @Test
  void followerMayAcknowledgeUpToTheHighestIndexDelivered() {
    deliver(1, 8);
    deliver(1, 7);
    acknowledge(1, 8);

    assertViolation("ACKNOWLEDGED_WAS_SENT", () -> acknowledge(1, 9));
  }

  @Test
  void entriesOfAnEarlierStreamDoNotCount() {
    deliver(2, 7);
    deliver(1, 8);
    acknowledge(1, 8);

    assertViolation("ACKNOWLEDGED_WAS_SENT", () -> acknowledge(2, 8));
  }
}
