package io.bowline.raft.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the upper bound on replication stream numbers. Without it, one message with a huge number
/// would make a follower ignore all later messages as stale.
class MessageValidatorTest {
  private static final NodeId N2 = NodeId.of("n2");

  private static List<Message> messagesWithStreamNumber(int replication) {
    return List.of(
        new Message.AppendEntries(N2, 1, replication, EntryId.ZERO, EntryBatch.EMPTY, 0),
        new Message.AppendReply(N2, 1, replication, true, 0, 0, List.of()),
        new Message.Heartbeat(N2, 1, replication, 1, 0, 0),
        new Message.HeartbeatReply(N2, 1, replication, 1, 0, false, 0, false));
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, Message.MAX_REPLICATION + 1, Integer.MAX_VALUE})
  void rejectsOutOfRangeStreamNumber(int replication) {
    assertThat(messagesWithStreamNumber(replication))
        .extracting(Message::problem)
        .containsOnly("replication stream number out of range: " + replication);
  }

  @Test
  void acceptsMaximumStreamNumber() {
    assertThat(messagesWithStreamNumber(Message.MAX_REPLICATION))
        .extracting(Message::problem)
        .containsOnlyNulls();
  }
}
