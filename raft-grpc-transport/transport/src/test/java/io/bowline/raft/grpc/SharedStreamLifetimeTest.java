package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.internal.net.NettyEventLoops;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Context;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that long-lived streams depend neither on their age nor on the caller that opened them.
class SharedStreamLifetimeTest {
  private static final int MESSAGES_LEFT = 3;

  private final GrpcClientTransport transport = NoDialTimeout.clients();
  private final RecordingListener events = new RecordingListener();
  private TestHost node;

  @BeforeEach
  void start() throws IOException {
    node = TestHost.start("n1").serve();
  }

  @AfterEach
  void close() {
    transport.close();
    node.close();
  }

  private ClientTransport.Connection connect(RecordingListener listener) {
    ClientTransport.Connection connection = transport.connect(node.transport.address(), listener);
    await().until(() -> listener.opened);
    return connection;
  }

  private static void assertServed(ClientTransport.Connection lane, RecordingListener listener) {
    int before = listener.replies.size();
    lane.send(List.of(ClientConnectionTest.command(before + 1, 32)));
    await().until(() -> listener.replies.size() > before || !listener.closed.isEmpty());
    assertThat(listener.closed).isEmpty();
  }

  @Test
  void streamOutlivesTheGrpcContextOfItsFirstCaller() throws Exception {
    ClientTransport.Connection connection;
    try (Context.CancellableContext request = Context.current().withCancellation()) {
      connection = request.call(() -> connect(events));
    }

    assertServed(connection, events);
  }

  @Test
  void clientStreamOutlivesItsDialTimeout() {
    try (NoDialTimeout timer = new NoDialTimeout(new ManualScheduler());
        GrpcClientTransport clients =
            NoDialTimeout.clients(GrpcClientTransport.builder().plaintext(), _ -> timer)) {
      ClientTransport.Connection connection = clients.connect(node.transport.address(), events);
      await().until(() -> events.opened);

      timer.expire(1);

      assertServed(connection, events);
    }
  }

  @Test
  void peerStreamsOutliveTheirDialTimeouts() throws IOException {
    // The stopped clock keeps a closed stream from being reopened.
    NoDialTimeout timer = new NoDialTimeout(new ManualScheduler());
    GrpcTransport.Builder builder =
        NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").scheduler(timer);
    LocalNode local =
        new LocalNode(TestHost.CLUSTER, NodeId.of("n2"), 1, TestHost.MAX_MESSAGE_BYTES);
    try (TestHost n2 = TestHost.start(builder, local).serve().setPeers(node)) {
      Message heartbeat = new Message.Heartbeat(n2.id, 1, 1, 1, 0, 0);
      await().until(() -> !n2.connected.isEmpty() && n2.send(node, heartbeat));

      timer.expire(2); // One stream carries entries, and one all other messages.

      assertThat(n2.send(node, new Message.Heartbeat(n2.id, 2, 1, 1, 0, 0))).isTrue();
      await().until(() -> node.messages().stream().anyMatch(message -> message.term() == 2));
      assertThat(n2.closed).isEmpty();
    }
  }

  @Test
  void networkThreadsInheritNoThreadLocalValues() throws Exception {
    InheritableThreadLocal<String> tenant = new InheritableThreadLocal<>();
    tenant.set("caller");
    NettyEventLoops loops =
        new NettyEventLoops(new ThrottledWarnings(GuardedLogger.of(getClass()), () -> 0));
    try {
      assertThat(loops.workers.submit(() -> Optional.ofNullable(tenant.get())).get()).isEmpty();
    } finally {
      loops.close();
      tenant.remove();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 16, 31, 32})
  void laneNumbersPassPowerOfTwo(int bits) throws ReflectiveOperationException {
    ClientTransport.Connection first = connect(events);
    Object stream = read(read(first, "lane"), "stream");
    field(stream, "nextId").setLong(stream, (1L << bits) - 1);

    for (int i = 0; i < 3; i++) {
      RecordingListener listener = new RecordingListener();
      assertServed(connect(listener), listener);
    }

    assertServed(first, events);
  }

  @Test
  void clientStreamKeepsDeliveringAtAnyAge() throws ReflectiveOperationException {
    ClientTransport.Connection connection = connect(events);

    age(read(read(connection, "lane"), "stream"));

    for (int i = 0; i < 2 * MESSAGES_LEFT; i++) {
      assertServed(connection, events);
    }
  }

  @Test
  void peerStreamKeepsDeliveringAtAnyAge() throws Exception {
    // The stopped clock keeps the stream from being reopened.
    try (TestHost n2 = TestHost.start("n2", new ManualScheduler()).serve().setPeers(node)) {
      Message request = new Message.Heartbeat(n2.id, 1, 1, 1, 0, 0);
      await().until(() -> n2.send(node, request));

      for (TestHost host : List.of(node, n2)) {
        for (Object stream : (Set<?>) read(read(host.transport, "context"), "streams")) {
          age(stream);
        }
      }

      for (int i = 0; i < 2 * MESSAGES_LEFT; i++) {
        await().until(() -> node.received.poll() != null);
        node.send(n2, new Message.HeartbeatReply(node.id, 1, 1, 1, 0, false, 0, false));
        await().until(() -> n2.received.poll() != null);
        n2.send(node, request);
      }
    }
  }

  /// Uses up nearly all the messages that a stream has requested from gRPC in advance.
  private static void age(Object stream) throws ReflectiveOperationException {
    Queue<Object> reachable = new ArrayDeque<>(List.of(read(stream, "call")));
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    while (!reachable.element().getClass().getSimpleName().equals("MessageDeframer")) {
      Object owner = reachable.remove();
      for (Class<?> type = owner.getClass();
          type.getName().startsWith("io.grpc.");
          type = type.getSuperclass()) {
        for (Field field : type.getDeclaredFields()) {
          field.setAccessible(true);
          Optional.ofNullable(field.get(owner)).filter(seen::add).ifPresent(reachable::add);
        }
      }
    }
    Field requested = field(reachable.element(), "pendingDeliveries");
    if (requested.getLong(reachable.element()) > MESSAGES_LEFT) {
      requested.setLong(reachable.element(), MESSAGES_LEFT);
    }
  }

  private static Object read(Object owner, String name) throws ReflectiveOperationException {
    return field(owner, name).get(owner);
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
