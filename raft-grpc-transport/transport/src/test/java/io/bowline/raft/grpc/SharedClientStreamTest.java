package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.ClientConnectionTest.command;
import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.internal.limit.ConnectionResourcePool;
import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.LaneCodec;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.transport.LocalNode;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests the stream that all clients of a transport share.
class SharedClientStreamTest {
  private static final int MAX_STREAMS = 64;
  private static final int MAX_STREAMS_PER_ADDRESS = 48;
  private static final int REQUEST_SHARE = 16;

  private final GrpcClientTransport transport = NoDialTimeout.clients();
  private TestHost node;
  private ClientStreamRelay relay;
  private ConnectionResourcePool pool;

  private record Client(ClientTransport.Connection connection, RecordingListener events) {
    boolean send(long id, int bytes) {
      return connection.send(List.of(command(id, bytes)));
    }

    void roundTrip() {
      int before = events.replies.size();
      assertThat(send(before + 1, 32)).isTrue();
      await().until(() -> events.replies.size() > before);
    }
  }

  @BeforeEach
  void start() throws IOException {
    node =
        TestHost.start(
                NoHelloTimeout.builder()
                    .plaintext()
                    .listen("127.0.0.1:0")
                    .budget(new TransportBudget(16, MAX_STREAMS, REQUEST_SHARE, 96L << 20)),
                new LocalNode(TestHost.CLUSTER, NodeId.of("n1"), 1, 1 << 20))
            .serve();
    node.answer = SharedClientStreamTest::echo;
    pool = node.transport.admission().clients;
    relay = new ClientStreamRelay(node.transport.address());
  }

  @AfterEach
  void closeAndCheckForLeaks() {
    try {
      transport.close();
      await()
          .untilAsserted(() -> {
            assertThat(pool.streams()).isZero();
            assertThat(pool.busyStreams()).isZero();
            assertThat(pool.receivedBytes()).isZero();
            assertThat(pool.unsentBytes()).isZero();
          });
    } finally {
      relay.close();
      node.close();
    }
  }

  private static ClientReply echo(ClientRequest request) {
    return new ClientReply.Done(request.id(), 1, ((ClientRequest.Command) request).command());
  }

  private Client dial(String address) {
    RecordingListener events = new RecordingListener();
    return new Client(transport.connect(address, events), events);
  }

  private List<Client> connect(String address, int count) {
    List<Client> clients = Stream.generate(() -> dial(address)).limit(count).toList();
    await()
        .until(() -> clients.stream().allMatch(c -> c.events.opened || !c.events.closed.isEmpty()));
    return clients;
  }

  @Test
  void requestsOfManyClientsTakeOneMessageEachWay() {
    List<Client> clients = connect(relay.address(), 32);
    Client trigger = connect(relay.address(), 1).getFirst();
    relay.requestMessages.set(0);
    relay.replyMessages.set(0);

    // Requests that are sent while a reply is being delivered leave together afterwards.
    trigger.events.onReplies = () -> IntStream.range(0, 32).forEach(i -> clients.get(i).send(1, i));
    trigger.roundTrip();

    await().until(() -> clients.stream().noneMatch(c -> c.events.replies.isEmpty()));
    for (int i = 0; i < 32; i++) {
      assertThat(clients.get(i).events.replies).containsExactly(echo(command(1, i)));
    }
    assertThat(relay.streams).hasValue(1);
    assertThat(relay.requestMessages).as("the trigger, and all others").hasValue(2);
    assertThat(relay.replyMessages).as("the trigger, and all others").hasValue(2);
  }

  @Test
  void stalledClientIsBoundedAndDoesNotStopAnother() {
    List<Client> clients = connect(node.transport.address(), 2);
    Client stalled = clients.get(0);
    node.holdAnswers = true;
    assertThat(
            stalled.connection.send(
                LongStream.rangeClosed(1, 1_000).mapToObj(id -> command(id, 8 << 10)).toList()))
        .isTrue();
    await().until(() -> node.requests.get() == REQUEST_SHARE && pool.receivedBytes() > 700 << 10);
    node.holdAnswers = false;

    clients.get(1).roundTrip();

    assertThat(stalled.events.replies).isEmpty();
    assertThat(stalled.send(1_001, 1)).isFalse();
    assertThat(pool.receivedBytes()).isLessThan(1_100 << 10);
    node.answerHeld();
    await().until(() -> stalled.events.replies.size() == 1_000);
  }

  @Test
  void stalledClientsAreRefusedBeforeTheyExhaustTheByteBudget() {
    List<Client> clients = connect(node.transport.address(), 33);
    List<Client> stalled = clients.subList(1, 33);
    node.holdAnswers = true;
    List<ClientRequest> small =
        LongStream.rangeClosed(1, REQUEST_SHARE).mapToObj(id -> command(id, 8)).toList();
    stalled.forEach(client -> client.connection.send(small));
    await().until(() -> node.requests.get() == 32 * REQUEST_SHARE);

    // Waiting requests may use 48 MiB.
    ClientRequest large = command(REQUEST_SHARE + 1, 2 << 20);
    stalled.forEach(client -> client.connection.send(List.of(large)));

    await().until(() -> stalled.stream().anyMatch(client -> !client.events.replies.isEmpty()));
    assertThat(stalled.stream().flatMap(client -> client.events.replies.stream()))
        .allMatch(reply ->
            reply instanceof ClientReply.Refused refused
                && refused.refusal() instanceof Refusal.Overloaded);
    node.holdAnswers = false;
    clients.getFirst().roundTrip();
    await()
        .until(() -> {
          node.answerHeld();
          return stalled.stream()
              .allMatch(client -> client.events.replies.size() == REQUEST_SHARE + 1);
        });
    assertThat(clients).allMatch(client -> client.events.closed.isEmpty());
  }

  @Test
  void stalledClientThatHasAStreamToItselfWaitsAndIsNotRefused() {
    Client alone = connect(node.transport.address(), 1).getFirst();
    node.holdAnswers = true;
    node.answer = request -> new ClientReply.Done(request.id(), 1, Payload.EMPTY);
    alone.connection.send(
        LongStream.rangeClosed(1, REQUEST_SHARE).mapToObj(id -> command(id, 8)).toList());
    await().until(() -> node.requests.get() == REQUEST_SHARE);

    assertThat(alone.send(REQUEST_SHARE + 1, 50 << 20)).isTrue();

    // The stream pauses once the whole command has arrived.
    await().during(Duration.ofMillis(300)).until(() -> pool.receivedBytes() > 50 << 20);
    node.answerHeld();
    await().until(() -> alone.events.replies.size() == REQUEST_SHARE + 1);
    assertThat(alone.events.replies).allMatch(ClientReply.Done.class::isInstance);
  }

  @Test
  void requestOvertakesTheBacklogOfAHotClient() {
    List<Client> clients = connect(node.transport.address(), 3);
    Client hot = clients.get(0);
    Client quiet = clients.get(1);
    AtomicInteger hotRepliesBefore = new AtomicInteger();
    quiet.events.onReplies = () -> hotRepliesBefore.set(hot.events.replies.size());
    clients.get(2).events.onReplies =
        () -> {
          LongStream.rangeClosed(1, 50).forEach(id -> hot.send(id, 64 << 10));
          quiet.send(1, 32);
        };

    clients.get(2).roundTrip();

    await().until(() -> hot.events.replies.size() == 50 && !quiet.events.replies.isEmpty());
    assertThat(hotRepliesBefore).hasValueLessThanOrEqualTo(1);
  }

  private Client dialWithFirstRequest(String address, int bytes) {
    RecordingListener events = new RecordingListener();
    events.firstRequests = List.of(command(1, bytes));
    return new Client(transport.connect(address, events), events);
  }

  @Test
  void firstRequestsArriveOnceAndNeedNoMessageOfTheirOwn() {
    for (int i = 0; i < 2; i++) {
      Client client = dialWithFirstRequest(relay.address(), 8);
      await().until(() -> !client.events.replies.isEmpty());
      assertThat(client.events.replies).containsExactly(echo(command(1, 8)));
    }

    assertThat(node.requests).hasValue(2);
    assertThat(relay.requestMessages).hasValue(2);
  }

  @Test
  void clientReportsANodeThatDoesNotShareStreams() {
    relay.hidesSharing = true;

    Client client = connect(relay.address(), 1).getFirst();

    assertThat(client.events.opened).isFalse();
    assertThat(client.events.closed).singleElement().asString().contains("upgrade the node");
  }

  @Test
  void nodeServesAStreamThatIsNotShared() throws IOException {
    ManagedChannel channel =
        GrpcChannels.forOperator(
            node.transport.address(), new AccessControl(null, null, Authorizer.ALL_GROUPS));
    try {
      Queue<byte[]> received = new ConcurrentLinkedQueue<>();
      var call = GrpcChannels.newStream(channel, RpcMethods.CLIENT, RpcMethods.REQUESTS);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(byte[] bytes) {
              received.add(bytes);
            }
          },
          new Metadata());
      call.request(2);
      ClientHello.Builder hello =
          ClientHello.newBuilder().setProtocol(HelloValidator.PROTOCOL).setMaxReplyBytes(8);
      call.sendMessage(new OutgoingProtobuf(ClientBatch.newBuilder().setHello(hello).build()));
      call.sendMessage(ClientRequestCodec.encode(List.of(command(1, 8))));

      await().until(() -> received.size() == 2);
      assertThat(ClientReplyCodec.decode(received.remove()).hello().getShared()).isFalse();
      assertThat(ClientReplyCodec.decode(received.remove()).replies())
          .containsExactly(echo(command(1, 8)));
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void nodeRefusesLargeFirstRequests() {
    Client client = dialWithFirstRequest(node.transport.address(), 2 << 10);

    await().until(() -> !client.events.closed.isEmpty());

    assertThat(client.events.closed.peek()).contains("first_requests");
    assertThat(node.requests).hasValue(0);
  }

  @Test
  void closingClientsReleasesTheirLanesAndKeepsTheStream() {
    List<Client> clients = connect(relay.address(), 3);
    node.holdAnswers = true;
    LongStream.rangeClosed(1, 50).forEach(id -> clients.get(1).send(id, 8 << 10));
    await()
        .until(() ->
            node.requests.get() == REQUEST_SHARE && relay.requestBytes.get() > 50 * (8 << 10));
    // A client that closes after 100 ms of silence retires the channel as dead. A reply that
    // follows
    // its last send proves that the channel is alive, however slowly this test runs.
    node.holdAnswers = false;
    clients.get(2).roundTrip();

    clients.get(0).connection.close();
    clients.get(1).connection.close();

    await()
        .until(() -> pool.streams() == 2 && pool.busyStreams() == 0 && pool.receivedBytes() == 0);
    node.answerHeld();
    clients.get(2).roundTrip();
    connect(relay.address(), 1).getFirst().roundTrip();
    assertThat(clients.get(1).events.closed).hasSize(1);
    assertThat(clients.get(1).events.replies).isEmpty();
    assertThat(relay.streams).hasValue(1);
  }

  @Test
  void waitingClientConnectsAfterTheFirstClosesDuringItsHandshake() {
    Client first = dial(node.transport.address());
    Client second = dial(node.transport.address());

    first.connection.close();

    await().until(() -> second.events.opened);
    second.roundTrip();
  }

  @Test
  void closeIsReportedAfterTheRepliesThatAreBeingDelivered() {
    Client client = connect(node.transport.address(), 2).get(1);
    AtomicInteger earlyReports = new AtomicInteger(-1);
    client.events.onReplies =
        () -> {
          client.connection.close();
          earlyReports.set(client.events.closed.size());
        };

    client.roundTrip();

    await().until(() -> client.events.closed.size() == 1);
    assertThat(earlyReports).hasValue(0);
  }

  @Test
  void lanesCountAgainstTheStreamBudget() {
    List<Client> clients = connect(node.transport.address(), MAX_STREAMS_PER_ADDRESS + 40);

    assertThat(pool.streams()).isEqualTo(MAX_STREAMS_PER_ADDRESS);
    assertThat(clients.stream().flatMap(c -> c.events.closed.stream()))
        .hasSize(40)
        .allMatch(reason -> reason.contains("stream limit reached"));
    clients.getFirst().roundTrip();
  }

  @Test
  void nodeClosesAStreamThatIgnoresItsWindow() {
    node.holdAnswers = true;
    ManagedChannel channel =
        GrpcChannels.forOperator(
            node.transport.address(), new AccessControl(null, null, Authorizer.ALL_GROUPS));
    try {
      Queue<Status> closed = new ConcurrentLinkedQueue<>();
      var call =
          channel.newCall(
              RpcMethods.clientMethod(RpcMethods.CLIENT, RpcMethods.REQUESTS), CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              closed.add(status);
            }
          },
          new Metadata());
      call.request(Integer.MAX_VALUE);
      call.sendMessage(
          new OutgoingProtobuf(
              ClientBatch.newBuilder()
                  .setHello(
                      ClientHello.newBuilder().setProtocol(HelloValidator.PROTOCOL).setShared(true))
                  .build()));
      for (int id = 1; id <= 40; id++) {
        OutgoingMessage batch = ClientRequestCodec.encode(List.of(command(id, 64 << 10)));
        call.sendMessage(LaneCodec.encode(List.of(LaneCodec.batch(0, batch, () -> {}))));
      }

      await().until(() -> !closed.isEmpty());
      assertThat(closed.element().getDescription()).contains("exceeded its flow-control window");
    } finally {
      channel.shutdownNow();
    }
  }
}
