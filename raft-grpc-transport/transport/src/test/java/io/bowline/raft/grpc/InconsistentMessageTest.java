package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.TermRun;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests messages whose fields are each in range but contradict one another.
class InconsistentMessageTest {
  private static final NodeId N1 = NodeId.of("n1");

  private final CapturedWarnings warnings = new CapturedWarnings();
  private TestHost n1;
  private TestHost n2;

  static Stream<Message> inconsistentRequests() {
    return Stream.of(
        new Message.PreVote(N1, 1, new EntryId(5, 3)),
        new Message.RequestVote(N1, 4, new EntryId(0, 3), false),
        new Message.AppendEntries(N1, 2, 1, new EntryId(1, 1), TestHost.entries(3, 1, 1, 10), 1));
  }

  @BeforeEach
  void start() throws IOException {
    n1 = TestHost.start("n1").serve();
    n2 = TestHost.start("n2").serve();
    n1.setPeers(n2);
    await().until(() -> n1.connected.size() == 1 && n1.send(n2, vote()));
    await().until(() -> n2.messages().size() == 1);
  }

  @AfterEach
  void stop() {
    n1.close();
    n2.close();
    warnings.close();
  }

  private static Message vote() {
    return new Message.PreVote(N1, 1, EntryId.ZERO);
  }

  @ParameterizedTest
  @MethodSource("inconsistentRequests")
  void inconsistentRequestClosesStream(Message inconsistent) {
    assertThat(n1.send(n2, inconsistent)).isTrue();

    String reason =
        inconsistent.getClass().getSimpleName() + " is inconsistent: " + inconsistent.problem();
    await().until(() -> !warnings.containing("invalid message from a peer", reason).isEmpty());
    // Wait for both ends, because a vote that n1 sends before it notices the close is lost.
    await().until(() -> !n2.closed.isEmpty() && !n1.closed.isEmpty());
    await().until(() -> n1.send(n2, vote())); // The nodes reconnect.
    await().until(() -> n2.messages().size() > 1);
    assertThat(n2.messages()).allMatch(vote()::equals);
  }

  @Test
  void inconsistentReplyClosesStream() {
    Message inconsistent =
        new Message.AppendReply(n2.id, 1, 1, false, 5, 9, List.of(new TermRun(3, 2, 1)));

    // Retry until n1 has connected, because n2 can send a reply only on a stream that n1 opened.
    await().until(() -> n2.send(n1, inconsistent));

    String reason = "AppendReply is inconsistent: " + inconsistent.problem();
    await().until(() -> !warnings.containing("invalid message from a peer", reason).isEmpty());
    await().until(() -> !n1.closed.isEmpty());
    assertThat(n1.received).isEmpty();
  }
}
