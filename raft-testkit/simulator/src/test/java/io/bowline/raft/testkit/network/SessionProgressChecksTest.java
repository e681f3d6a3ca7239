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

class SessionProgressChecksTest {
  private final SessionProgressChecks checks = new SessionProgressChecks(new Simulation(1), 4);
  private long id;

  @Test
  void failsOnlyIfTheSameLowestCommandKeepsHittingASessionLimit() {
    refuse(10, 2, 1, "maxReplyBytes");
    refuse(10, 1, 1, "maxUncommittedBytes");
    refuse(3, 1, 1, "maxReplyBytes");
    refuse(3, 2, 2, "maxReplyBytes");

    assertThatThrownBy(() -> refuse(1, 2, 2, "maxReplyBytes"))
        .hasMessageContaining("SESSION_PROGRESSES");
  }

  private void refuse(int times, long sequence, long lowestWanted, String limit) {
    SessionHeader header = new SessionHeader(3, new SessionKey(1, 2), sequence, lowestWanted);
    for (int i = 0; i < times; i++) {
      checks.onRequests(
          List.of(new ClientRequest.Command(++id, Names.GROUP, 5, header, Payload.EMPTY)));
      checks.onReplies(
          List.of(new ClientReply.Refused(id, new Refusal.Overloaded(limit, 1, 2), null, null)));
    }
  }
}
