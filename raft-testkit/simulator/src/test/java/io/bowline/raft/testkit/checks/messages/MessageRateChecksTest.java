package io.bowline.raft.testkit.checks.messages;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class MessageRateChecksTest {
  private static final ConfiguredNodeLimits BOUNDS = NodeSettings.faultFree().bounds();
  private static final Duration HEARTBEAT = Duration.ofNanos(BOUNDS.heartbeatNanos());

  private final Simulation simulation = new Simulation(1);
  private final MessageRateChecks checks =
      new MessageRateChecks(simulation, new ConfiguredNodeLimits[] {BOUNDS, BOUNDS});

  private void sendHeartbeat(long round) {
    sendHeartbeat(5, round);
  }

  private void sendHeartbeat(long term, long round) {
    checks.sent(0, 1, new Message.Heartbeat(Names.id(0), term, 1, round, 0, 0));
  }

  private void sendAllowedEarlyHeartbeats(long term) {
    for (int i = 0; i < MessageRateChecks.MAX_EARLY_HEARTBEATS; i++) {
      sendHeartbeat(term, 2);
    }
  }

  private static Message replyTo(long round) {
    return new Message.HeartbeatReply(Names.id(1), 5, 1, round, 0, false, 0, false);
  }

  @Test
  void furtherHeartbeatsAheadOfScheduleAreAllowedOnlyAfterAReplyOrInANewTerm() {
    sendHeartbeat(1);
    sendAllowedEarlyHeartbeats(5);

    assertViolation("HEARTBEAT_DUE", () -> sendHeartbeat(3));
    checks.received(1, 0, false, replyTo(2));
    sendHeartbeat(3);
    simulation.run(HEARTBEAT);
    sendHeartbeat(4);
    sendHeartbeat(6, 1); // After a new election, the count starts again.
    sendAllowedEarlyHeartbeats(6);
    assertViolation("HEARTBEAT_DUE", () -> sendHeartbeat(6, 3));
  }

  @Test
  void readIndexReplyMayBeRepeatedOnlyWithAHigherIndex() {
    checks.received(1, 0, false, new Message.ReadIndex(Names.id(1), 5, 41));
    checks.sent(0, 1, new Message.ReadIndexReply(Names.id(0), 5, 41, 7));
    Message repeated = new Message.ReadIndexReply(Names.id(0), 5, 41, 8);

    checks.sent(0, 1, repeated);

    assertViolation("ANSWERED_ONCE", () -> checks.sent(0, 1, repeated));
  }

  @Test
  void replyWithoutARequestFails() {
    sendHeartbeat(1);
    // The heartbeat has not been delivered yet, so a reply to it is a violation.
    assertViolation("ANSWERED_ONCE", () -> checks.sent(1, 0, replyTo(1)));

    MessageRateChecks others = new MessageRateChecks(simulation, new ConfiguredNodeLimits[2]);
    others.received(0, 1, false, new Message.Heartbeat(Names.id(0), 5, 1, 1, 0, 0));
    others.sent(1, 0, replyTo(1));
    assertViolation("ANSWERED_ONCE", () -> others.sent(1, 0, replyTo(1)));
  }
}
