package io.bowline.raft.examples.plugins.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the limits and errors that the conformance tests leave to each transport.
class StreamTransportTest {
  private static final ClusterId CLUSTER = ClusterId.of("test");
  private static final ClientRequest QUERY =
      new ClientRequest.Query(1, GroupId.of("group"), 1, Payload.EMPTY);

  private final Network network = new TcpNetwork();
  private final StreamTransport transport = new StreamTransport(network, "127.0.0.1:0");
  private final SilentHost host = new SilentHost();

  @RegisterExtension final CapturedWarnings warnings = new CapturedWarnings();

  @BeforeEach
  void start() throws IOException {
    transport.start(new LocalNode(CLUSTER, NodeId.of("n1"), 1, 1 << 20), host);
  }

  @AfterEach
  void close() {
    transport.close();
  }

  @Test
  void listensOnlyOnLoopbackByDefault() {
    assertThatIOException()
        .isThrownBy(() -> network.listen("0.0.0.0:0"))
        .withMessageContaining("TcpNetwork.trusted()");
  }

  @Test
  void addressWithoutPortIsRejected() {
    assertThatIOException()
        .isThrownBy(() -> network.listen("localhost"))
        .withMessage("invalid address 'localhost': use host:port");
  }

  @Test
  void otherProtocolIsClosedWithTheReason() throws IOException {
    try (Network.Stream stream = network.connect(transport.address())) {
      byte[] request = "GET / HTTP/1.1\r\n\r\n".getBytes(UTF_8);
      stream.write(request, 0, request.length);

      assertThatIOException()
          .isThrownBy(() ->
              new Connection(stream, new WarningLog(), Runnable::run).read(Frame.MAX_TEXT_BYTES))
          .withMessageContaining("check that both ends use this transport");
    }
  }

  @Test
  void silentConnectionIsClosed() throws IOException {
    try (Network.Stream stream = network.connect(transport.address())) {
      Connection connection = new Connection(stream, new WarningLog(), Runnable::run);
      for (int i = 0; i < Connection.MAX_SILENT_TICKS; i++) {
        connection.tick();
      }
      assertThat(connection.isOpen()).isTrue();
      assertThat(connection.queuedBytes()).as("a ping is queued").isPositive();

      connection.tick();

      assertThat(connection.closeReason()).isEqualTo("nothing has arrived for 10 s");
    }
  }

  @Test
  void connectionIsClosedInsteadOfDroppingAReply() throws IOException {
    try (Network.Stream stream = network.connect(transport.address())) {
      Connection unwritten = new Connection(stream, new WarningLog(), Runnable::run);
      Frame frame = new Frame(Frame.Type.REPLIES, new byte[1 << 20]);
      for (int i = 0; i < 16; i++) {
        unwritten.add(frame);
      }
      assertThat(new ClientService(unwritten).checkCapacity())
          .isInstanceOf(Refusal.Overloaded.class);
      assertThat(unwritten.isOpen()).isTrue();

      for (int i = 0; i < 128; i++) {
        unwritten.add(frame);
      }

      assertThat(unwritten.closeReason()).contains("bytes unread");
    }
  }

  @Test
  void clientOfAnotherClusterIsNotOpened() throws InterruptedException {
    Client client = new Client(ClusterId.of("other"));

    transport.clientTransport().connect(transport.address(), client);

    assertThat(client.nextEvent())
        .asString()
        .startsWith("rejected")
        .contains("'test', not 'other'");
    assertThat(client.nextEvent()).isEqualTo("closed");
  }

  @Test
  void clientIsToldWhenItsFullQueueHasDrained() throws InterruptedException {
    Client client = new Client(CLUSTER);
    ClientTransport.Connection connection = open(client);
    ClientRequest large =
        new ClientRequest.Query(1, QUERY.group(), 1, Payload.of(new byte[1 << 20]));
    host.resume = new CompletableFuture<>();

    await()
        .atMost(60, SECONDS)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> !connection.send(List.of(large)));
    host.resume.complete(null);

    assertThat(client.nextEvent()).isEqualTo("writable");
  }

  @Test
  void requestOverTheLimitIsRefusedEvenAfterNotices() throws Exception {
    Client client = new Client(CLUSTER);
    ClientTransport.Connection connection = open(client);
    connection.send(Collections.nCopies(ClientService.MAX_UNANSWERED_REQUESTS, QUERY));
    ClientReply notice = new ClientReply.Done(0, 0, Payload.EMPTY);
    host.sink.get(60, SECONDS).reply(List.of(notice));
    assertThat(client.nextEvent()).isEqualTo(notice);

    connection.send(List.of(QUERY));

    assertThat(((ClientReply.Refused) client.nextEvent()).refusal())
        .isInstanceOf(Refusal.Overloaded.class);
  }

  @Test
  void oversizedReplyBecomesUnknown() throws Exception {
    Client client = new Client(CLUSTER);
    open(client).send(List.of(QUERY));
    TransportHandler.ReplySink sink = host.sink.get(60, SECONDS);

    sink.reply(List.of(new ClientReply.Done(1, 7, Payload.of(new byte[WireCodec.MAX_BYTES]))));

    assertThat(((ClientReply.Unknown) client.nextEvent()).reason())
        .startsWith(ClientReply.Unknown.OVERSIZED_REPLY_PREFIX + 7);
    assertThat(sink.checkReplySize(WireCodec.MAX_BYTES)).isInstanceOf(Refusal.Invalid.class);
  }

  /// Closing an `SSLSocket` blocks in this way while a write to it is blocked.
  @Test
  void blockedCloseStopsNeitherTimerNorSender() throws Exception {
    ConnectionRunner runner = new ConnectionRunner(new WarningLog(), ConnectionRunner::daemon);
    FrozenStream frozen = new FrozenStream();
    FrozenStream other = new FrozenStream();
    try {
      Connection connection = run(runner, frozen);
      connection.close();
      frozen.closing.get(60, SECONDS);

      CompletableFuture<Boolean> offered =
          CompletableFuture.supplyAsync(() -> connection.offer(List.of()));
      run(runner, other);

      assertThat(other.writing).as("a ping on another stream").succeedsWithin(60, SECONDS);
      assertThat(offered).succeedsWithin(60, SECONDS).isEqualTo(false);
    } finally {
      frozen.thawed.complete(null);
      other.thawed.complete(null);
      runner.close();
    }
  }

  private static Connection run(ConnectionRunner runner, Network.Stream stream) throws Exception {
    CompletableFuture<Connection> opened = new CompletableFuture<>();
    ConnectionRunner.Protocol protocol =
        connection -> {
          opened.complete(connection);
          connection.read(0);
        };
    runner.execute(() -> runner.run(stream, protocol));
    return opened.get(60, SECONDS);
  }

  /// Each host has an accepting thread, and two threads for each of the two connections.
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void peersConnectAfterOneThreadFailsToStart(int failingThread) throws IOException {
    AtomicInteger created = new AtomicInteger();
    ThreadFactory threads =
        task -> {
          if (created.incrementAndGet() == failingThread) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          return ConnectionRunner.daemon(task);
        };
    try (StreamTransport from = new StreamTransport(network, "127.0.0.1:0", threads);
        StreamTransport to = new StreamTransport(network, "127.0.0.1:0", threads)) {
      from.start(new LocalNode(CLUSTER, NodeId.of("n2"), 1, 1 << 20), new SilentHost());
      to.start(new LocalNode(CLUSTER, NodeId.of("n3"), 1, 1 << 20), host);
      from.openGroup(QUERY.group());
      to.openGroup(QUERY.group());

      from.peers(QUERY.group(), Map.of(NodeId.of("n3"), List.of(to.address())));

      await().atMost(60, SECONDS).until(() -> host.greetedLinks.size() == 2);
      assertThat(created).hasValueGreaterThanOrEqualTo(failingThread);
    }
    assertThat(warnings.messages())
        .as("the stream without a thread is closed at once, and not by a timeout")
        .anyMatch(line -> line.contains("cannot start a thread"))
        .noneMatch(line -> line.contains("nothing has arrived"));
  }

  private ClientTransport.Connection open(Client client) throws InterruptedException {
    ClientTransport.Connection connection =
        transport.clientTransport().connect(transport.address(), client);
    assertThat(client.nextEvent()).isEqualTo("opened");
    return connection;
  }

  /// A stream on which every call blocks, until it thaws.
  private static final class FrozenStream implements Network.Stream {
    final CompletableFuture<?> writing = new CompletableFuture<>();
    final CompletableFuture<?> closing = new CompletableFuture<>();
    final CompletableFuture<?> thawed = new CompletableFuture<>();

    @Override
    public int read(byte[] bytes, int offset, int length) {
      thawed.join();
      return -1;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      writing.complete(null);
      thawed.join();
    }

    @Override
    public String remote() {
      return "frozen";
    }

    @Override
    public void close() {
      closing.complete(null);
      thawed.join();
    }
  }

  /// A host that sends one message on each link that it dials, and answers nothing.
  private static final class SilentHost implements TransportHandler {
    final CompletableFuture<ReplySink> sink = new CompletableFuture<>();
    final Set<GroupLink> greetedLinks = ConcurrentHashMap.newKeySet();

    /// The host reads no further request until this completes.
    volatile CompletableFuture<?> resume = CompletableFuture.completedFuture(null);

    @Override
    public void requests(List<ClientRequest> batch, ReplySink replies) {
      sink.complete(replies);
      resume.join();
    }

    @Override
    public void opened(GroupLink link) {
      link.sendHandshake(new HandshakeMessage.Confirmed(link.group(), 1));
    }

    @Override
    public void handshakeReceived(GroupLink link, HandshakeMessage message) {
      greetedLinks.add(link);
    }

    @Override
    public void refused(GroupLink link, String reason) {}

    @Override
    public void closed(GroupLink link) {}

    @Override
    public void received(GroupId group, Peer from, Message message) {}
  }

  /// Records a connection's events.
  private record Client(ClusterId expectedCluster, BlockingQueue<Object> events)
      implements ClientTransport.Listener {
    Client(ClusterId expectedCluster) {
      this(expectedCluster, new LinkedBlockingQueue<>());
    }

    Object nextEvent() throws InterruptedException {
      return events.poll(30, SECONDS);
    }

    @Override
    public void opened() {
      events.add("opened");
    }

    @Override
    public void replies(List<ClientReply> replies) {
      events.addAll(replies);
    }

    @Override
    public void writable() {
      events.add("writable");
    }

    @Override
    public void credentialsRejected(String reason) {
      events.add("rejected: " + reason);
    }

    @Override
    public void closed(String reason) {
      events.add("closed");
    }
  }
}
