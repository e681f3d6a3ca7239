package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.testkit.junit.conformance.Cable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClientConnectionTest {
  private TestHost node;
  private GrpcClientTransport clients;

  /// Records the callbacks of a connection.
  static final class RecordingListener implements ClientTransport.Listener {
    final Queue<ClientReply> replies = new ConcurrentLinkedQueue<>();
    final Queue<String> closed = new ConcurrentLinkedQueue<>();
    volatile boolean opened;
    volatile int writable;
    volatile Runnable onReplies = () -> {};
    List<ClientRequest> firstRequests = List.of();

    @Override
    public List<ClientRequest> takeFirstRequests() {
      return firstRequests;
    }

    @Override
    public void opened() {
      opened = true;
    }

    @Override
    public void replies(List<ClientReply> batch) {
      onReplies.run();
      replies.addAll(batch);
    }

    @Override
    public synchronized void writable() {
      writable++;
    }

    @Override
    public void closed(String reason) {
      closed.add(reason);
    }
  }

  @BeforeEach
  void start() throws IOException {
    node = TestHost.start("n1").serve();
    clients = NoDialTimeout.clients();
  }

  @AfterEach
  void stop() {
    clients.close();
    node.close();
  }

  static ClientRequest command(long id, int bytes) {
    return new ClientRequest.Command(
        id,
        TestHost.GROUP,
        1_000_000,
        new SessionHeader(5, new SessionKey(1, 2), id, 1),
        Payload.of(new byte[bytes]));
  }

  @Test
  void manyRequestsInFlightAreEachAnsweredOnce() {
    node.answer = r -> new ClientReply.Done(r.id(), 7, ((ClientRequest.Command) r).command());
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = clients.connect(node.transport.address(), listener);
    await().until(() -> listener.opened);

    List<Long> ids = new ArrayList<>();
    for (long id = 1; id <= 10_000; id++) {
      ids.add(id);
      assertThat(connection.send(List.of(command(id, 32)))).isTrue();
    }

    await().until(() -> listener.replies.size() >= ids.size());
    assertThat(listener.replies.stream().map(ClientReply::id).toList())
        .containsExactlyInAnyOrderElementsOf(ids);
  }

  private ClientTransport.Connection connect(RecordingListener listener) {
    ClientTransport.Connection connection = clients.connect(node.transport.address(), listener);
    await().until(() -> listener.opened);
    return connection;
  }

  private static ClientReply echo(ClientRequest request) {
    return new ClientReply.Done(request.id(), 7, ((ClientRequest.Command) request).command());
  }

  @Test
  void deliversEveryReplyType() {
    List<ClientReply> answers =
        List.of(
            new ClientReply.Refused(1, new Refusal.NotLeader(), NodeId.of("n2"), "10.0.0.2:4000"),
            new ClientReply.Unknown(2, "the leader stepped down"),
            new ClientReply.Done(3, 12, Payload.EMPTY));
    node.answer = request -> answers.get((int) request.id() - 1);
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);

    connection.send(List.of(command(1, 1), command(2, 1), command(3, 1)));

    await().untilAsserted(() -> assertThat(listener.replies).containsExactlyElementsOf(answers));
  }

  @Test
  void sendFailsBeforeOpen() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      ClientTransport.Connection early =
          clients.connect("127.0.0.1:" + silent.getLocalPort(), new RecordingListener());

      assertThat(early.send(List.of(command(1, 1)))).isFalse();
    }
  }

  @Test
  void sendFailsAfterClose() {
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);

    connection.close();
    await().until(() -> !listener.closed.isEmpty());

    assertThat(connection.send(List.of(command(1, 1)))).isFalse();
    assertThat(listener.closed).hasSize(1);
  }

  @Test
  void errorForRefusedConnectionIncludesTheAddress() {
    String address = node.transport.address();
    node.close();
    RecordingListener listener = new RecordingListener();

    clients.connect(address, listener);

    await().until(() -> !listener.closed.isEmpty());
    // The operating system's own text follows in parentheses, in the machine's language.
    assertThat(listener.closed.element())
        .contains("the connection to " + address + " is closed: UNAVAILABLE")
        .containsPattern("\\(.+\\)$");
    assertThat(listener.opened).isFalse();
  }

  @Test
  void connectionTimesOutIfTheNodeNeverAnswersTheHandshake() throws IOException {
    clients.close();
    clients = GrpcClientTransport.plaintext();
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      RecordingListener listener = new RecordingListener();

      clients.connect("127.0.0.1:" + silent.getLocalPort(), listener);

      await().until(() -> !listener.closed.isEmpty());
      assertThat(listener.closed.element()).contains("no hello within 2 s");

      // Retry through the backoff. The next real attempt gets twice the time.
      await()
          .until(() -> {
            String reason = listener.closed.poll();
            if (reason != null) {
              clients.connect("127.0.0.1:" + silent.getLocalPort(), listener);
            }
            return reason != null && reason.contains("no hello within 4 s");
          });
    }
  }

  @Test
  void nodeShutdownReportsCloseOnce() {
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);

    node.close();

    await().until(() -> !listener.closed.isEmpty());
    connection.close();
    clients.close();
    assertThat(listener.closed).hasSize(1);
    assertThat(connection.send(List.of(command(1, 1)))).isFalse();
  }

  @Test
  void closingTheTransportClosesItsConnections() {
    RecordingListener listener = new RecordingListener();
    connect(listener);

    clients.close();

    await().until(() -> !listener.closed.isEmpty());
    assertThatThrownBy(() -> clients.connect(node.transport.address(), listener))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void rejectsMalformedAddress() {
    assertThatThrownBy(() -> clients.connect("localhost", new RecordingListener()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("node address 'localhost' is not host:port");
  }

  @Test
  void oversizedRequestIsRefusedWithoutAffectingOthers() {
    node.answer = ClientConnectionTest::echo;
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);

    boolean sent =
        connection.send(
            List.of(command(1, 10), command(2, Frame.MAX_PAYLOAD_BYTES), command(3, 10)));

    assertThat(sent).isTrue();
    await().until(() -> listener.replies.size() == 3);
    assertThat(listener.replies)
        .filteredOn(r -> r instanceof ClientReply.Refused)
        .singleElement()
        .satisfies(r -> {
          ClientReply.Refused refused = (ClientReply.Refused) r;
          assertThat(refused.id()).isEqualTo(2);
          assertThat(((Refusal.Invalid) refused.refusal()).detail())
              .contains("over the limit of 67108864");
        });
  }

  @Test
  void requestNearMessageLimitSucceeds() {
    node.answer = ClientConnectionTest::echo;
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);

    connection.send(List.of(command(1, TestHost.MAX_MESSAGE_BYTES - 1024)));

    await().until(() -> listener.replies.size() == 1);
    assertThat(listener.replies.element()).isInstanceOf(ClientReply.Done.class);
  }

  @Test
  void oversizedReplyYieldsUnknownOutcomeWithoutAffectingOtherRequests() {
    node.answer = ClientConnectionTest::echo;
    clients.close();
    clients = NoDialTimeout.clients(GrpcClientTransport.builder().plaintext().maxReplyBytes(1000));
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);

    connection.send(List.of(command(1, 1000), command(2, 1001)));

    await().until(() -> listener.replies.size() == 2);
    assertThat(listener.replies)
        .filteredOn(r -> r instanceof ClientReply.Unknown unknown && unknown.isReplyLost())
        .singleElement()
        .satisfies(r ->
            assertThat(((ClientReply.Unknown) r).reason())
                .contains("completed at index 7")
                .contains("limit of 1000"));
  }

  @Test
  void nodeStopsReadingWhileTooManyRequestsAreUnanswered() {
    node.holdAnswers = true;
    clients.close();
    clients = NoDialTimeout.clients(GrpcClientTransport.builder().plaintext().queueBytes(100_000));
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);

    AtomicLong sent = new AtomicLong();
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> fill(connection, sent) >= 0 && node.requests.get() >= 16_384);
    await().during(Duration.ofMillis(300)).until(() -> fill(connection, sent) == 0);
    long read = node.requests.get();
    int writable = listener.writable;
    node.answer = ClientConnectionTest::echo;
    node.answerHeld();

    assertThat(read).isLessThan(20_000);
    await().until(() -> listener.writable > writable);
    await().until(() -> listener.replies.size() >= sent.get());
    await().until(() -> connection.send(List.of(command(0, 1))));
  }

  /// Sends requests until the queue is full. Returns how many were accepted.
  private static long fill(ClientTransport.Connection connection, AtomicLong sent) {
    long before = sent.get();
    while (connection.send(List.of(command(sent.get() + 1, 1000)))) {
      sent.incrementAndGet();
    }
    return sent.get() - before;
  }

  @Test
  void nodeStopsReadingWhenClientDoesNotReadReplies() throws IOException {
    Payload large = Payload.of(new byte[64 << 10]);
    node.answer = r -> new ClientReply.Done(r.id(), 7, large);
    try (Cable cable = Cable.tcp(node.transport.address())) {
      RecordingListener listener = new RecordingListener();
      ClientTransport.Connection connection = clients.connect(cable.address(), listener);
      await().until(() -> listener.opened);
      cable.holdAfter(1 << 20);

      // 4,000 replies of 64 KiB would take 256 MiB, far more than the roughly 16 MiB that the node
      // queues for one client.
      for (long id = 1; id <= 4_000; id++) {
        connection.send(List.of(command(id, 1)));
      }

      await().during(Duration.ofSeconds(1)).until(() -> node.requests.get() < 1_500);
      cable.holdAfter(Long.MAX_VALUE);
      await().until(() -> listener.replies.size() > 1_500);
      connection.close();
    }
  }
}
