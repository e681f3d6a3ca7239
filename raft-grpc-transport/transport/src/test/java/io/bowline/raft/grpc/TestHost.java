package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.SystemScheduler;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.ReplicaState;
import io.bowline.raft.transport.TransportHandler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A fake host with a real transport. It performs group handshakes and records the callbacks.
public final class TestHost implements TransportHandler, AutoCloseable {
  public static final GroupId GROUP = GroupId.of("main");
  public static final ClusterId CLUSTER = ClusterId.of("test");
  public static final int MAX_MESSAGE_BYTES = 4 << 20;

  public record Received(GroupId group, Peer from, Message message) {}

  public record Connected(GroupLink link, ReplicaState replicaState) {}

  public record Gone(GroupId group, NodeId peer, long connection, int receivedBefore) {}

  public final NodeId id;
  public final GrpcTransport transport;
  public final Queue<Received> received = new ConcurrentLinkedQueue<>();
  public final Queue<Connected> connected = new ConcurrentLinkedQueue<>();
  public final Queue<GroupLink> opened = new ConcurrentLinkedQueue<>();
  public final Queue<GroupLink> closed = new ConcurrentLinkedQueue<>();
  public final Queue<Gone> gone = new ConcurrentLinkedQueue<>();
  private final Map<GroupId, ReplicaState> replicas = new ConcurrentHashMap<>();
  private final Map<GroupLink, ReplicaState> remoteReplicas = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  final AtomicLong requests = new AtomicLong();
  private final Queue<Runnable> held = new ConcurrentLinkedQueue<>();
  volatile boolean holdAnswers;
  public volatile Function<ReplicaState, @Nullable String> refusalPolicy = _ -> null;
  volatile Function<ClientRequest, ClientReply> answer =
      request -> new ClientReply.Unknown(request.id(), "default test reply");

  private TestHost(NodeId id, GrpcTransport transport) {
    this.id = id;
    this.transport = transport;
  }

  public static TestHost start(String id) throws IOException {
    return start(id, "127.0.0.1:0", CLUSTER, MAX_MESSAGE_BYTES);
  }

  public static TestHost start(String id, Scheduler scheduler) throws IOException {
    return start(
        NoHelloTimeout.builder()
            .plaintext()
            .listen("127.0.0.1:0")
            .scheduler(new NoDialTimeout(scheduler)),
        new LocalNode(CLUSTER, NodeId.of(id), 1, MAX_MESSAGE_BYTES));
  }

  public static TestHost start(String id, String listen, ClusterId cluster, int maxMessageBytes)
      throws IOException {
    return start(
        NoHelloTimeout.builder()
            .plaintext()
            .listen(listen)
            .scheduler(new NoDialTimeout(new SystemScheduler("bowline-grpc-timer"))),
        new LocalNode(cluster, NodeId.of(id), 1, maxMessageBytes));
  }

  /// Starts a host that keeps its dial timeout, unlike those of the other overloads.
  public static TestHost start(GrpcTransport.Builder builder, LocalNode local) throws IOException {
    TestHost host = new TestHost(local.node(), builder.build());
    try {
      host.transport.start(local, host);
    } catch (IOException | RuntimeException e) {
      host.transport.close();
      throw e;
    }
    return host;
  }

  /// Returns the state that a replica reports in a group handshake. `start` is the number of times
  /// that its node has started.
  static ReplicaState replicaState(String node, long start) {
    return new ReplicaState(
        new Incarnation(node.hashCode(), start),
        new BootId(start, 99),
        Founding.FRESH,
        0x1234_5678L,
        1,
        1,
        "here");
  }

  public static EntryBatch entries(long first, long term, int count, int bytes) {
    EntryBatch.Builder builder =
        EntryBatch.builder(new EntryId(first, term), count, (long) count * bytes, 99);
    for (int i = 0; i < count; i++) {
      builder.add(EntryType.COMMAND, new byte[bytes]);
    }
    return builder.build();
  }

  public static byte[] bytes(EntryBatch batch) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    batch.writeTo(out::write);
    return out.toByteArray();
  }

  public TestHost serve() {
    return serve(GROUP, 1);
  }

  public TestHost serve(GroupId group, long start) {
    replicas.put(group, replicaState(id.value(), start));
    transport.openGroup(group);
    return this;
  }

  public Peer peer(GroupId group) {
    ReplicaState own = replicas.getOrDefault(group, replicaState(id.value(), 1));
    return new Peer(id, own.incarnation());
  }

  public TestHost setPeers(TestHost... others) {
    Map<NodeId, List<String>> addresses = new ConcurrentHashMap<>();
    for (TestHost other : others) {
      addresses.put(other.id, List.of(other.transport.address()));
    }
    transport.peers(GROUP, addresses);
    return this;
  }

  public boolean send(TestHost to, Message message) {
    return transport.send(GROUP, to.peer(GROUP), message);
  }

  public List<Message> messages() {
    return received.stream().map(Received::message).toList();
  }

  @Override
  public void opened(GroupLink link) {
    opened.add(link);
    ReplicaState own = replicas.get(link.group());
    if (own != null) {
      link.sendHandshake(
          new HandshakeMessage.Hello(link.group(), numbers.incrementAndGet(), own, false));
    }
  }

  @Override
  public void handshakeReceived(GroupLink link, HandshakeMessage handshake) {
    ReplicaState own = replicas.get(link.group());
    if (own == null) {
      link.refuse("no replica of this group");
    } else if (handshake instanceof HandshakeMessage.Hello hello) {
      if (acceptOrRefuse(link, hello.self())) {
        link.sendHandshake(
            new HandshakeMessage.Answer(link.group(), hello.number(), own, false, null));
      }
    } else if (handshake instanceof HandshakeMessage.Answer answer) {
      if (acceptOrRefuse(link, answer.self())) {
        link.sendHandshake(new HandshakeMessage.Confirm(link.group(), answer.number(), null));
      }
    } else {
      ReplicaState replicaState = remoteReplicas.get(link);
      if (replicaState != null) {
        link.admit(new Peer(link.peer(), replicaState.incarnation()));
        if (handshake instanceof HandshakeMessage.Confirm confirm) {
          link.sendHandshake(new HandshakeMessage.Confirmed(link.group(), confirm.number()));
        } else if (link.isForEntries()) {
          connected.add(new Connected(link, replicaState));
        }
      }
    }
  }

  private boolean acceptOrRefuse(GroupLink link, ReplicaState other) {
    String refusal = refusalPolicy.apply(other);
    if (refusal != null) {
      link.refuse(refusal);
      return false;
    }
    remoteReplicas.put(link, other);
    return true;
  }

  @Override
  public void refused(GroupLink link, String reason) {}

  @Override
  public void closed(GroupLink link) {
    closed.add(link);
  }

  @Override
  public void received(GroupId group, Peer from, Message message) {
    received.add(new Received(group, from, message));
  }

  @Override
  public void gone(GroupId group, NodeId peer, long connection) {
    gone.add(new Gone(group, peer, connection, received.size()));
  }

  @Override
  public void requests(List<ClientRequest> batch, ReplySink replies) {
    requests.addAndGet(batch.size());
    if (holdAnswers) {
      held.add(() -> answer(batch, replies));
    } else {
      answer(batch, replies);
    }
  }

  /// Returns the number of request batches that are being left unanswered.
  int heldBatches() {
    return held.size();
  }

  private void answer(List<ClientRequest> batch, ReplySink replies) {
    List<ClientReply> answers = new ArrayList<>();
    for (ClientRequest request : batch) {
      answers.add(answer.apply(request));
    }
    replies.reply(answers);
  }

  /// Answers the client requests that this host has deliberately left unanswered, and stops
  /// delaying new ones.
  void answerHeld() {
    holdAnswers = false;
    for (Runnable next = held.poll(); next != null; next = held.poll()) {
      next.run();
    }
  }

  @Override
  public void close() {
    transport.close();
  }
}
