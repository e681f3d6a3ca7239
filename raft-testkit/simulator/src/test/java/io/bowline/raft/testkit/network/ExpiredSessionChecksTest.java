package io.bowline.raft.testkit.network;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the detection of clients that keep using an expired session.
class ExpiredSessionChecksTest {
  private final ExpiredSessionChecks sessions = new ExpiredSessionChecks(new Simulation(1), 4);

  private void sendCommand(String connection, long id, long session, long sequence) {
    SessionHeader header = new SessionHeader(session, new SessionKey(1, 2), sequence, 1);
    sessions.onRequests(
        connection, List.of(new ClientRequest.Command(id, Names.GROUP, 5, header, Payload.EMPTY)));
  }

  @Test
  void expiredSessionAllowsRetriesButNoNewCommands() {
    sendCommand("a", 1, 3, 1);
    sendCommand("a", 2, 3, 2);
    Refusal expired = new Refusal.SessionExpired(3);
    sessions.onReplies("a", List.of(new ClientReply.Refused(1, expired, null, null)));

    sendCommand("b", 1, 3, 2);
    sendCommand("b", 2, 7, 1);
    assertThatThrownBy(() -> sendCommand("b", 3, 3, 3)).hasMessageContaining("SESSION_IS_LEFT");
  }

  @Test
  void ignoresRepliesOnClosedConnection() {
    sendCommand("a", 1, 3, 1);
    sessions.closed("a");
    sessions.onReplies(
        "a", List.of(new ClientReply.Refused(1, new Refusal.SessionExpired(3), null, null)));

    sendCommand("b", 1, 3, 2);
  }
}
