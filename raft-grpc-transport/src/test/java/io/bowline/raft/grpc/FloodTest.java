package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.Told;
import io.bowline.raft.grpc.internal.limit.FrameRateLimiter;
import io.bowline.raft.grpc.internal.limit.HealthCheckLimiter;
import io.bowline.raft.grpc.internal.limit.ResourcePool;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PacketCodec;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.transport.GroupWord;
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

/**
 * Exceeds each of the server's limits from one loopback address, then checks that a client at
 * another address is still served. {@code bench strangers} measures the cost under load.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: binds to 127.0.0.66")
@Tag("slow")
class FloodTest {
  private static final String STRANGER = "127.0.0.66";
  private static final String REQUESTS = RpcMethods.CLIENT + "/" + RpcMethods.REQUESTS;
  private static final Duration SOON = Duration.ofSeconds(3);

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
  void anHonestClientIsStillServed() throws Exception {
    try (warnings;
        clients;
        TestHost closed = node) {
      closed.answerHeld();
      Told told = new Told();
      connect(told).send(queries(1));
      await().until(() -> !told.replies.isEmpty());
      assertThat(warnings.of()).hasSizeLessThan(25);
    } finally {
      for (AutoCloseable one : open) {
        one.close();
      }
    }
  }

  private ClientTransport.Connection connect(Told told) {
    ClientTransport.Connection connection = clients.connect(node.transport.address(), told);
    await().pollInterval(Duration.ofMillis(2)).until(() -> told.opened);
    return connection;
  }

  private static List<ClientRequest> queries(int count) {
    return LongStream.rangeClosed(1, count)
        .<ClientRequest>mapToObj(
            id -> new ClientRequest.Query(id, TestHost.GROUP, 1_000_000, Payload.EMPTY))
        .toList();
  }

  private RawHttp2Connection stranger() throws IOException {
    RawHttp2Connection connection = new RawHttp2Connection(STRANGER, node.transport.address());
    open.add(connection);
    return connection;
  }

  private void awaitWarning(String... words) {
    await().atMost(Duration.ofSeconds(30)).until(() -> !warnings.of(words).isEmpty());
  }

  @Test
  void silentConnectionsAreFewAndEndAndSoDoSilentStreams() throws IOException {
    RawHttp2Connection first = stranger();
    RawHttp2Connection greeted = new RawHttp2Connection("127.0.0.67", node.transport.address());
    open.add(greeted);
    greeted.client();
    greeted.open(REQUESTS);
    RawHttp2Connection last = first;
    for (int i = 0; i < 1_000; i++) {
      last = stranger();
    }

    awaitWarning(
        "refused a connection", "too many incomplete handshakes from this address", STRANGER);
    assertThat(first.isClosedWithin(Duration.ofSeconds(9))).isTrue();
    assertThat(last.isClosedWithin(Duration.ofSeconds(9))).isTrue();
    assertThat(warnings.of("no hello within 5 s")).hasSize(1);
    await().until(() -> node.transport.admission().clients.streams() == 1);
  }

  @Test
  void tenThousandSilentStreamsBarTheirAddress() throws IOException {
    RawHttp2Connection flood = stranger();
    flood.client();
    for (int i = 0; i < 10_000; i++) {
      flood.open(REQUESTS);
    }

    assertThat(flood.isClosedWithin(SOON)).isTrue();
    assertThat(stranger().isClosedWithin(SOON)).isTrue();
    awaitWarning("96 streams without a hello", "banned");
    await().until(() -> node.transport.admission().clients.streams() == 0);
  }

  @Test
  void oneAddressLeavesAQuarterOfTheStreams() throws IOException {
    RawHttp2Connection flood = stranger();
    for (int i = 0; i < 3_000; i++) {
      flood.client();
    }

    awaitWarning("stream limit reached");
    assertThat(node.transport.admission().clients.streams()).isEqualTo(1_536);
  }

  @Test
  void oneAddressHasAQuarterOfTheConnections() throws IOException {
    for (int i = 0; i < 256; i++) {
      RawHttp2Connection one = stranger();
      one.client();
      one.expect("n1");
    }
    RawHttp2Connection more = stranger();
    more.client();

    assertThat(more.isClosedWithin(SOON)).isTrue();
    assertThat(node.transport.admission().clients.connections()).isEqualTo(256);
  }

  @Test
  void allClientsOfAProcessComeAtOnceAndAreNoFlood() {
    List<Told> all = Stream.generate(Told::new).limit(1_500).toList();

    all.forEach(told -> clients.connect(node.transport.address(), told));

    await().until(() -> all.stream().allMatch(told -> told.opened));
  }

  @Test
  void longMessagesOneAfterTheOtherAreNoFlood() {
    Told told = new Told();
    ClientTransport.Connection connection = connect(told);
    List<ClientRequest> large =
        List.of(
            new ClientRequest.Query(1, TestHost.GROUP, 1_000_000, Payload.of(new byte[100_000])));

    for (int i = 0; i < 1_500 && told.closed.isEmpty(); i++) {
      connection.send(large);
      while (told.replies.poll() == null && told.closed.isEmpty()) {
        LockSupport.parkNanos(20_000);
      } // Poll quickly, because the token bucket refills over time.
    }

    assertThat(told.closed).isEmpty();
  }

  @Test
  void moreOpeningsOfSessionsThanMayWaitBarTheirAddress() throws IOException {
    RawHttp2Connection flood = stranger();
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
      flood.send(flood.client(), batch.build());
    }

    awaitWarning("too many open-session requests", "banned");
    await().until(() -> node.transport.admission().clients.streams() == 0);
  }

  @Test
  void framesThatCarryNothingEndTheConnection() throws IOException {
    RawHttp2Connection flood = stranger();
    flood.client();
    for (int i = 0; i < 5_000; i++) {
      flood.frame(RawHttp2Connection.SETTINGS, 0, 0, new byte[0]);
    }

    awaitWarning("frames without payload");
  }

  @Test
  void streamsThatAreResetAtOnceEndTheConnection() throws IOException {
    RawHttp2Connection flood = stranger();
    flood.client();
    for (int i = 0; i < 5_000; i++) {
      flood.frame(3, 0, flood.open(REQUESTS), new byte[] {0, 0, 0, 8});
    }

    awaitWarning("frames without payload");
  }

  /** Sends the first {@code frames} frames of a 60 MiB message. */
  private static void begin(RawHttp2Connection on, int stream, int frames) {
    on.frame(
        FrameRateLimiter.DATA,
        0,
        stream,
        ByteBuffer.allocate(5).put((byte) 0).putInt(60 << 20).array());
    byte[] part = new byte[16_384];
    for (int i = 0; i < frames; i++) {
      on.frame(FrameRateLimiter.DATA, 0, stream, part);
    }
  }

  @Test
  void beforeAHelloLittleIsRead() throws IOException {
    RawHttp2Connection flood = stranger();
    begin(flood, flood.open(REQUESTS), 8);

    awaitWarning("over 64 KiB before a hello");
  }

  @Test
  void messagesThatNeverEndAreBoundedInSum() throws Exception {
    RawHttp2Connection flood = stranger();
    ResourcePool pool = node.transport.admission().clients;
    CompletableFuture<Void> sent =
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 400).forEach(i -> begin(flood, flood.client(), 30)));

    await().atMost(Duration.ofSeconds(30)).until(() -> pool.receivedBytes() > 65 << 20);
    await()
        .atMost(Duration.ofSeconds(30))
        .failFast(() -> pool.receivedBytes() > 67 << 20)
        .until(() -> pool.receivedBytes() == 0);
    awaitWarning("neither completing messages nor reading replies");
    sent.get(20, TimeUnit.SECONDS);
  }

  /**
   * The messages arrive interleaved. If every connection paused at its share, none would complete.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 40})
  void honestMessagesThatTogetherAreOverTheBudgetAllArrive(int connections) {
    List<GrpcClientTransport> transports =
        Stream.generate(GrpcClientTransport::plaintext).limit(connections).toList();
    open.addAll(transports);
    List<Told> all = Stream.generate(Told::new).limit(40).toList();
    // Connect one at a time: a new address may have only 16 connections that await their hello.
    List<ClientTransport.Connection> streams = new ArrayList<>();
    for (Told told : all) {
      streams.add(
          transports.get(streams.size() % connections).connect(node.transport.address(), told));
      await().until(() -> told.opened);
    }
    List<ClientRequest> large =
        List.of(
            new ClientRequest.Query(1, TestHost.GROUP, 1_000_000, Payload.of(new byte[4 << 20])));
    ResourcePool pool = node.transport.admission().clients;
    pool.addReceived(64 << 20); // Simulate other connections holding all but 1 MiB.

    streams.forEach(stream -> stream.send(large));

    await()
        .atMost(Duration.ofSeconds(30))
        .failFast(() -> assertThat(all).flatMap(told -> told.closed).isEmpty())
        .until(() -> all.stream().noneMatch(told -> told.replies.isEmpty()));
  }

  @Test
  void nothingIsInflatedAndGrpcLogsThroughUs() throws IOException {
    RawHttp2Connection flood = stranger();
    flood.client();
    int zipped = flood.open(REQUESTS, "grpc-encoding", "gzip");
    flood.frame(FrameRateLimiter.DATA, 0, zipped, new byte[] {1, 0, 0, 0, 1, 0});
    flood.expect("gzip");
    for (int i = 0; i < 100; i++) {
      flood.frame(FrameRateLimiter.DATA, 0, flood.client(), new byte[] {0, 127, -1, -1, -1});
    }

    awaitWarning("gRPC", "exceeds maximum size");
    awaitWarning("too many malformed messages");
  }

  @Test
  void watchesOfHealthAreBounded() throws IOException {
    RawHttp2Connection flood = stranger();
    for (int i = 0; i <= HealthCheckLimiter.MOST_WATCHES; i++) {
      int stream = flood.open("grpc.health.v1.Health/Watch");
      flood.send(stream, HealthCheckRequest.newBuilder().setService("g" + i).build());
      flood.frame(FrameRateLimiter.DATA, 1, stream, new byte[0]);
    }

    awaitWarning("limit of 1024 health watches");
  }

  @Test
  void hellosForGroupsWithoutEndBarTheirAddress() throws IOException {
    RawHttp2Connection flood = stranger();
    int stream = flood.open(RpcMethods.PEER + "/Control");
    send(
        flood,
        stream,
        new Packet.NodeHello(
            HelloValidator.PROTOCOL,
            new LocalNode(TestHost.CLUSTER, NodeId.of("n9"), 1, 1 << 20),
            1));
    for (int i = 1; i < 5_000; i++) {
      send(
          flood,
          stream,
          new Packet.Said(
              i, new GroupWord.Hello(GroupId.of("g" + i), i, TestHost.directory("n9", 1))));
    }

    awaitWarning("groups that are not served here", "banned");
  }

  private static void send(RawHttp2Connection on, int stream, Packet packet) {
    on.send(stream, PeerBatch.newBuilder().addPackets(PacketCodec.encode(packet)).build());
  }

  @Test
  void thoseWhoShoutAreNotReadAndOneWhoAsksIs() {
    node.holdAnswers = true;
    List<Told> shouters = Stream.generate(Told::new).limit(20).toList();
    shouters.forEach(told -> connect(told).send(queries(5_000)));
    await().until(() -> node.transport.admission().clients.busyStreams() == 20);
    long taken = node.requests.get();

    connect(new Told()).send(queries(1));

    await().until(() -> node.requests.get() == taken + 1);
    assertThat(taken)
        .as("each stream is limited to its share at the time it connected")
        .isLessThan(5_000);
    node.answerHeld();
    await().until(() -> shouters.stream().allMatch(told -> told.replies.size() == 5_000));
    await().until(() -> node.transport.admission().clients.receivedBytes() == 0);
  }
}
