package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.internal.limit.AcceptedConnection;
import io.bowline.raft.grpc.internal.limit.ConnectionResourcePool;
import io.bowline.raft.grpc.internal.limit.FrameRateLimiter;
import io.bowline.raft.grpc.internal.limit.HealthCheckLimiter;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.grpc.health.v1.HealthCheckRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Exceeds each of the server's limits from one loopback address, then checks that a client at
/// another address is still served.
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: binds to 127.0.0.66")
@Tag("slow")
class FloodTest {
  private static final String FLOOD_ADDRESS = "127.0.0.66";
  private static final String REQUESTS = RpcMethods.CLIENT + "/" + RpcMethods.REQUESTS;
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

  private final CapturedWarnings warnings = new CapturedWarnings();
  private final List<AutoCloseable> open = new ArrayList<>();
  private final GrpcClientTransport clients = GrpcClientTransport.plaintext();
  private TestHost node;

  @BeforeEach
  void start() throws IOException {
    GrpcTransport.Builder builder =
        GrpcTransport.builder()
            .plaintext()
            .listen("127.0.0.1:0")
            .budget(new TransportBudget(1_024, 2_048, 1_000, 65 << 20));
    node =
        TestHost.start(builder, new LocalNode(TestHost.CLUSTER, NodeId.of("n1"), 1, 1 << 20))
            .serve();
  }

  @AfterEach
  void assertNormalClientIsStillServed() throws Exception {
    try (warnings;
        clients;
        TestHost closed = node) {
      closed.answerHeld();
      RecordingListener listener = new RecordingListener();
      connect(listener).send(queries(1));
      await().until(() -> !listener.replies.isEmpty());
      assertThat(warnings.containing()).hasSizeLessThan(25);
    } finally {
      for (AutoCloseable one : open) {
        one.close();
      }
    }
  }

  private ClientTransport.Connection connect(RecordingListener listener) {
    ClientTransport.Connection connection = clients.connect(node.transport.address(), listener);
    await().pollInterval(Duration.ofMillis(2)).until(() -> listener.opened);
    return connection;
  }

  private static List<ClientRequest> queries(int count) {
    return LongStream.rangeClosed(1, count)
        .<ClientRequest>mapToObj(
            id -> new ClientRequest.Query(id, TestHost.GROUP, 1_000_000, Payload.EMPTY))
        .toList();
  }

  private RawHttp2Connection floodConnection() throws IOException {
    RawHttp2Connection connection = new RawHttp2Connection(FLOOD_ADDRESS, node.transport.address());
    open.add(connection);
    return connection;
  }

  private void awaitWarning(String... fragments) {
    await().atMost(Duration.ofSeconds(30)).until(() -> !warnings.containing(fragments).isEmpty());
  }

  @Test
  void connectionsAndStreamsThatNeverHandshakeAreLimitedAndTimeOut() throws IOException {
    RawHttp2Connection first = floodConnection();
    RawHttp2Connection accepted = new RawHttp2Connection("127.0.0.67", node.transport.address());
    open.add(accepted);
    accepted.openClientStream();
    accepted.open(REQUESTS);
    RawHttp2Connection last = first;
    for (int i = 0; i < 1_000; i++) {
      last = floodConnection();
    }

    awaitWarning(
        "refused a connection", "too many incomplete handshakes from this address", FLOOD_ADDRESS);
    assertThat(first.isClosedWithin(Duration.ofSeconds(9))).isTrue();
    assertThat(last.isClosedWithin(Duration.ofSeconds(9))).isTrue();
    assertThat(warnings.containing("no hello within 5 s")).hasSize(1);
    await().until(() -> node.transport.admission().clients.streams() == 1);
  }

  @Test
  void excessStreamsWithoutAHandshakeAreRefusedWithoutABan() throws IOException {
    RawHttp2Connection flood = floodConnection();
    flood.openClientStream();
    for (int i = 0; i < 1_100; i++) {
      flood.open(REQUESTS);
    }

    flood.expect("stream limit reached");
    try (RawHttp2Connection next = floodConnection()) {
      next.openClientStream();
      next.expect("n1");
    }
    flood.close();
    await().until(() -> node.transport.admission().clients.streams() == 0);
  }

  @Test
  void addressIsLimitedToThreeQuartersOfStreams() throws IOException {
    RawHttp2Connection flood = floodConnection();
    for (int i = 0; i < 3_000; i++) {
      flood.openClientStream();
    }

    awaitWarning("stream limit reached");
    assertThat(node.transport.admission().clients.streams()).isEqualTo(1_536);
  }

  @Test
  void addressIsLimitedToQuarterOfConnections() throws IOException {
    for (int i = 0; i < 256; i++) {
      RawHttp2Connection one = floodConnection();
      one.openClientStream();
      one.expect("n1");
    }
    RawHttp2Connection more = floodConnection();
    more.openClientStream();

    assertThat(more.isClosedWithin(CLOSE_TIMEOUT)).isTrue();
    assertThat(node.transport.admission().clients.connections()).isEqualTo(256);
  }

  @Test
  void manyClientsConnectingAtOnceAreAccepted() {
    List<RecordingListener> all = Stream.generate(RecordingListener::new).limit(1_500).toList();

    all.forEach(listener -> clients.connect(node.transport.address(), listener));

    await().until(() -> all.stream().allMatch(listener -> listener.opened));
  }

  @Test
  void consecutiveLargeMessagesAreAccepted() {
    RecordingListener listener = new RecordingListener();
    ClientTransport.Connection connection = connect(listener);
    List<ClientRequest> large =
        List.of(
            new ClientRequest.Query(1, TestHost.GROUP, 1_000_000, Payload.of(new byte[100_000])));

    for (int i = 0; i < 1_500 && listener.closed.isEmpty(); i++) {
      connection.send(large);
      while (listener.replies.poll() == null && listener.closed.isEmpty()) {
        // Poll quickly: a slow sender would never reach the frame rate limit.
        LockSupport.parkNanos(20_000);
      }
    }

    assertThat(listener.closed).isEmpty();
  }

  @Test
  void addressIsBannedForSendingTooManyOpenSessionRequests() throws IOException {
    RawHttp2Connection flood = floodConnection();
    ClientBatch.Builder batch = ClientBatch.newBuilder();
    for (int id = 1; id <= 250; id++) {
      batch
          .addRequestsBuilder()
          .setId(id)
          .setGroup(TestHost.GROUP.value())
          .setTimeoutNanos(1_000_000)
          .setOpenSession(true);
    }
    for (int i = 0; i < 100; i++) {
      flood.send(flood.openClientStream(), batch.build());
    }

    awaitWarning("too many open-session requests", "banned");
    await().until(() -> node.transport.admission().clients.streams() == 0);
  }

  @Test
  void emptyFrameFloodClosesConnection() throws IOException {
    RawHttp2Connection flood = floodConnection();
    flood.openClientStream();
    for (int i = 0; i < 5_000; i++) {
      flood.sendFrame(RawHttp2Connection.SETTINGS, 0, 0, new byte[0]);
    }

    awaitWarning("frames without payload");
  }

  @Test
  void rapidStreamResetsCloseConnection() throws IOException {
    RawHttp2Connection flood = floodConnection();
    flood.openClientStream();
    for (int i = 0; i < 5_000; i++) {
      flood.sendFrame(3, 0, flood.open(REQUESTS), new byte[] {0, 0, 0, 8});
    }

    awaitWarning("frames without payload");
  }

  @Test
  void dataForAClosedStreamIsReadSlowlyAndKeepsTheConnectionOpen() throws IOException {
    RawHttp2Connection flood = floodConnection();
    int closed = flood.openClientStream();
    await().until(() -> node.transport.admission().clients.streams() == 1);
    flood.sendFrame(3, 0, closed, new byte[] {0, 0, 0, 8});
    await().until(() -> node.transport.admission().clients.streams() == 0);

    long began = System.nanoTime();
    for (int i = 0; i < 3_200; i++) {
      flood.sendFrame(FrameRateLimiter.DATA, 0, closed, new byte[8]);
    }
    flood.openClientStream();

    await().until(() -> node.transport.admission().clients.streams() == 1);
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(2));
  }

  @Test
  void connectionWithManyUnreadStreamsMayOpenNoFurtherOne() throws IOException {
    Payload reply = Payload.of(new byte[70_000]); // more than the caller's HTTP/2 window
    node.answer = request -> new ClientReply.Done(request.id(), 1, reply);
    RawHttp2Connection flood = floodConnection();
    ClientBatch.Builder batch = ClientBatch.newBuilder();
    batch
        .addRequestsBuilder()
        .setId(1)
        .setGroup(TestHost.GROUP.value())
        .setTimeoutNanos(1_000_000)
        .setQuery(ByteString.EMPTY);
    for (int i = 0; i < 150; i++) {
      flood.send(flood.openClientStream(), batch.build());
    }

    awaitWarning("with unread replies");
    assertThat(node.transport.admission().clients.streams())
        .isEqualTo(AcceptedConnection.MAX_BACKLOGGED_STREAMS);
  }

  /// Sends the first `frames` frames of a 60 MiB message.
  private static void sendPartialMessage(RawHttp2Connection on, int stream, int frames) {
    on.sendFrame(
        FrameRateLimiter.DATA,
        0,
        stream,
        ByteBuffer.allocate(5).put((byte) 0).putInt(60 << 20).array());
    byte[] part = new byte[16_384];
    for (int i = 0; i < frames; i++) {
      on.sendFrame(FrameRateLimiter.DATA, 0, stream, part);
    }
  }

  @Test
  void limitsTheBytesThatACallerMaySendBeforeItsHandshake() throws IOException {
    RawHttp2Connection flood = floodConnection();
    sendPartialMessage(flood, flood.open(REQUESTS), 8);

    awaitWarning("over 64 KiB before a hello");
  }

  @Test
  void incompleteMessagesAreBoundedByByteBudget() throws Exception {
    RawHttp2Connection flood = floodConnection();
    ConnectionResourcePool pool = node.transport.admission().clients;
    CompletableFuture<Void> sent =
        CompletableFuture.runAsync(() ->
            IntStream.range(0, 400)
                .forEach(_ -> sendPartialMessage(flood, flood.openClientStream(), 30)));

    await().atMost(Duration.ofSeconds(30)).until(() -> pool.receivedBytes() > 65 << 20);
    await()
        .atMost(Duration.ofSeconds(30))
        .failFast(() -> pool.receivedBytes() > 67 << 20)
        .until(() -> pool.receivedBytes() == 0);
    awaitWarning("stopped completing messages or reading replies (from=");
    sent.get(20, TimeUnit.SECONDS);
  }

  /// Several large messages arrive interleaved and together exceed the server's memory budget. If
  /// the server paused every connection at an equal share of that budget, no message would
  /// complete.
  @ParameterizedTest
  @ValueSource(ints = {1, 40})
  void concurrentMessagesAllArriveEvenIfTogetherTheyExceedTheMemoryBudget(int connections) {
    List<GrpcClientTransport> transports =
        Stream.generate(GrpcClientTransport::plaintext).limit(connections).toList();
    open.addAll(transports);
    List<RecordingListener> all = Stream.generate(RecordingListener::new).limit(40).toList();
    // Connect one at a time, because the server allows a new address only 16 unfinished
    // handshakes.
    List<ClientTransport.Connection> streams = new ArrayList<>();
    for (RecordingListener listener : all) {
      streams.add(
          transports.get(streams.size() % connections).connect(node.transport.address(), listener));
      await().until(() -> listener.opened);
    }
    List<ClientRequest> large =
        List.of(
            new ClientRequest.Query(1, TestHost.GROUP, 1_000_000, Payload.of(new byte[4 << 20])));
    ConnectionResourcePool pool = node.transport.admission().clients;
    // Simulate other connections that use all but 1 MiB of the server's memory budget.
    pool.addReceived(64 << 20);

    streams.forEach(stream -> stream.send(large));

    await()
        .atMost(Duration.ofSeconds(30))
        .failFast(() -> assertThat(all).flatMap(listener -> listener.closed).isEmpty())
        .until(() -> all.stream().noneMatch(listener -> listener.replies.isEmpty()));
  }

  @Test
  void compressedMessagesAreRejectedAndGrpcWarningsGoToTheHostLog() throws IOException {
    RawHttp2Connection flood = floodConnection();
    flood.openClientStream();
    int zipped = flood.open(REQUESTS, "grpc-encoding", "gzip");
    flood.sendFrame(FrameRateLimiter.DATA, 0, zipped, new byte[] {1, 0, 0, 0, 1, 0});
    flood.expect("gzip");
    for (int i = 0; i < 100; i++) {
      flood.sendFrame(
          FrameRateLimiter.DATA, 0, flood.openClientStream(), new byte[] {0, 127, -1, -1, -1});
    }

    awaitWarning("gRPC", "exceeds maximum size");
    awaitWarning("too many malformed messages");
  }

  @Test
  void healthWatchesAreLimited() throws IOException {
    RawHttp2Connection flood = floodConnection();
    for (int i = 0; i <= HealthCheckLimiter.MAX_WATCHES; i++) {
      int stream = flood.open("grpc.health.v1.Health/Watch");
      flood.send(stream, HealthCheckRequest.newBuilder().setService("g" + i).build());
      flood.sendFrame(FrameRateLimiter.DATA, 1, stream, new byte[0]);
    }

    awaitWarning("limit of 1024 health watches");
  }

  @Test
  void tooManyHandshakesForUnknownGroupsEndTheStreamWithoutABan() throws IOException {
    RawHttp2Connection flood = floodConnection();
    int stream = flood.open(RpcMethods.PEER + "/Control");
    send(
        flood,
        stream,
        new Packet.NodeHello(
            HelloValidator.PROTOCOL,
            new LocalNode(TestHost.CLUSTER, NodeId.of("n9"), 1, 1 << 20),
            1,
            0));
    for (int i = 1; i < 5_000; i++) {
      send(
          flood,
          stream,
          new Packet.Handshake(
              i,
              new HandshakeMessage.Hello(
                  GroupId.of("g" + i), i, TestHost.replicaState("n9", 1), false)));
    }

    awaitWarning("groups that are not served here");
    floodConnection().openClientStream();
    await().until(() -> node.transport.admission().clients.streams() == 1);
    assertThat(warnings.containing("banned")).isEmpty();
  }

  private static void send(RawHttp2Connection on, int stream, Packet packet) {
    on.send(
        stream,
        assertDoesNotThrow(() -> PeerBatch.parseFrom(PeerBatchCodec.encode(List.of(packet)))));
  }

  @Test
  void heavyClientsArePausedWhileLightClientIsServed() {
    node.holdAnswers = true;
    List<RecordingListener> heavyClients =
        Stream.generate(RecordingListener::new).limit(20).toList();
    heavyClients.forEach(listener -> connect(listener).send(queries(5_000)));
    await().until(() -> node.transport.admission().clients.busyStreams() == 20);
    long taken = node.requests.get();

    connect(new RecordingListener()).send(queries(1));

    await().until(() -> node.requests.get() == taken + 1);
    assertThat(taken)
        .as("each stream is limited to its share at the time it connected")
        .isLessThan(5_000);
    node.answerHeld();
    await()
        .until(() -> heavyClients.stream().allMatch(listener -> listener.replies.size() == 5_000));
    await().until(() -> node.transport.admission().clients.receivedBytes() == 0);
  }
}
