package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Counts the bytes that a member can send in one round trip, by discarding everything that the
/// receiver sends back, including its HTTP/2 window updates.
@Tag("slow")
class ReceiveWindowTest {
  private static final int MESSAGES = 48;
  private static final int MESSAGE_BYTES = 256 << 10;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private TestHost n1;
  private TestHost n2;
  private ServerSocket proxy;
  private volatile boolean forwardsReplies = true;

  @BeforeEach
  void start() throws IOException {
    n1 = TestHost.start("n1").serve();
    n2 = TestHost.start("n2").serve();
    proxy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    threads.execute(this::acceptConnections);
    n1.transport.peers(TestHost.GROUP, Map.of(n2.id, List.of("127.0.0.1:" + proxy.getLocalPort())));
    await().until(() -> n1.connected.size() == 1);
  }

  @AfterEach
  void stop() throws IOException {
    n1.close();
    n2.close();
    proxy.close();
    threads.shutdown();
  }

  private void acceptConnections() {
    String target = n2.transport.address();
    int port = Integer.parseInt(target.substring(target.lastIndexOf(':') + 1));
    try {
      while (true) {
        Socket sender = proxy.accept();
        Socket receiver = new Socket(InetAddress.getLoopbackAddress(), port);
        threads.execute(() -> forward(sender, receiver, () -> true));
        threads.execute(() -> forward(receiver, sender, () -> forwardsReplies));
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private static void forward(Socket from, Socket to, BooleanSupplier isOpen) {
    byte[] buffer = new byte[64 << 10];
    try (from;
        to) {
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        if (isOpen.getAsBoolean()) {
          to.getOutputStream().write(buffer, 0, count);
        }
      }
    } catch (IOException _) {
      // One of the hosts has closed the connection.
    }
  }

  private void exchangeAndStopReplies(Message request, Message reply) {
    // The reply follows the window update that the first request causes.
    await().until(() -> n1.send(n2, request));
    await().until(() -> n2.received.size() == 1);
    assertThat(n2.send(n1, reply)).isTrue();
    await().until(() -> n1.received.size() == 1);
    forwardsReplies = false;
  }

  private void assertTwelveMebibytesNeedNoReply(Message request, Message reply) {
    exchangeAndStopReplies(request, reply);

    for (int i = 0; i < MESSAGES; i++) {
      assertThat(n1.send(n2, request)).isTrue();
    }

    await().until(() -> n2.received.size() == 1 + MESSAGES);
  }

  @Test
  void entriesOfAMemberAreNotHeldBackByFlowControl() {
    assertTwelveMebibytesNeedNoReply(
        new Message.AppendEntries(
            n1.id, 1, 1, EntryId.ZERO, TestHost.entries(1, 1, 16, MESSAGE_BYTES / 16), 0),
        new Message.AppendReply(n2.id, 1, 1, true, 16, 16, List.of()));
  }

  @Test
  void onlyTheLastOfSeveralPipelinedLargeEntriesIsPaced() {
    exchangeAndStopReplies(
        largeEntry(1), new Message.AppendReply(n2.id, 1, 1, true, 1, 1, List.of()));

    for (int index = 2; index <= MESSAGES; index++) {
      assertThat(n1.send(n2, largeEntry(index))).isTrue();
    }

    await().until(() -> n2.received.size() == MESSAGES - 1);
  }

  private Message largeEntry(long index) {
    EntryId prev = index == 1 ? EntryId.ZERO : new EntryId(index - 1, 1);
    return new Message.AppendEntries(
        n1.id, 1, 1, prev, TestHost.entries(index, 1, 1, MESSAGE_BYTES), 0);
  }

  @Test
  void snapshotChunksOfAMemberAreNotHeldBackByFlowControl() {
    SnapshotId id = new SnapshotId(1, 1);
    Payload bytes = Payload.of(new byte[MESSAGE_BYTES]);
    assertTwelveMebibytesNeedNoReply(
        new Message.SnapshotChunk(n1.id, 1, 1, id, new EntryId(1, 1), 1 << 30, 0, bytes),
        new Message.SnapshotReply(n2.id, 1, 1, id, MESSAGE_BYTES, 1 << 20));
  }
}
