package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.ReplicaState;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A fake host around the transport under test. It performs the four-message handshake, admits the
/// peers that [#rejectionPolicy] accepts, and records every callback in order. Thread-safe.
final class TransportTestHost implements TransportHandler {
  static final ClusterId CLUSTER = ClusterId.of("conformance");
  static final GroupId GROUP = GroupId.of("kit");
  static final int MAX_MESSAGE_BYTES = 1 << 20;

  /// A recorded event: a callback from the transport, or this host's acceptance of a peer's
  /// handshake.
  sealed interface Event {
    /// A connection dialled by this host is ready for a group's handshake.
    record Opened(GroupLink link) implements Event {}

    /// A handshake message arrived.
    record HandshakeReceived(GroupLink link, HandshakeMessage message) implements Event {}

    /// This host accepted the peer replica's handshake, so Raft messages may now flow.
    record Admitted(GroupLink link, Peer peer) implements Event {}

    /// The peer rejected the handshake.
    record Refused(GroupLink link, String reason) implements Event {}

    /// A group's channel to a peer was closed.
    record Closed(GroupLink link) implements Event {}

    /// A Raft message arrived.
    record Received(GroupId group, Peer from, Message message) implements Event {}

    /// A host-to-host message, which belongs to no Raft group, arrived.
    record HostMessageReceived(NodeId from, Payload message) implements Event {}
  }

  final NodeId id;
  final Transport transport;
  private final Map<GroupId, ReplicaState> replicas = new ConcurrentHashMap<>();
  private final Map<GroupLink, Peer> peersByLink = new ConcurrentHashMap<>();
  private final AtomicLong handshakeNumbers = new AtomicLong();
  private final List<Event> events = new ArrayList<>();
  private boolean closed;
  private int eventsAfterClose;

  /// Returns the reason to reject a replica's handshake, or null to accept it.
  volatile Function<ReplicaState, @Nullable String> rejectionPolicy = _ -> null;

  /// This host accepts a peer when it receives a handshake message of this type.
  /// `HandshakeMessage.class` selects the normal behavior, which is to accept at the end of the
  /// handshake. With `null`, no peer is ever accepted.
  volatile @Nullable Class<? extends HandshakeMessage> admitsAt = HandshakeMessage.class;

  /// If false, this host only records handshake messages, and the test sends them.
  volatile boolean runsHandshakes = true;

  /// A hook that is called for each received Raft message, on the transport's thread.
  volatile BiConsumer<Peer, Message> onReceived = (_, _) -> {};

  /// Receives client requests, on the transport's thread.
  volatile BiConsumer<List<ClientRequest>, ReplySink> onRequests =
      (_, _) -> {
        throw new AssertionError("unexpected client request: this test has no clients");
      };

  private TransportTestHost(NodeId id, Transport transport) {
    this.id = id;
    this.transport = transport;
  }

  static TransportTestHost start(
      Transport transport, String name, ClusterId cluster, int maxMessageBytes) throws IOException {
    TransportTestHost host = new TransportTestHost(NodeId.of(name), transport);
    transport.start(new LocalNode(cluster, host.id, 1, maxMessageBytes), host);
    return host;
  }

  /// Returns the identity that the given replica presents in a handshake.
  static ReplicaState replicaState(NodeId id, long incarnation) {
    return new ReplicaState(
        new Incarnation(id.hashCode(), incarnation),
        new BootId(incarnation, 7 * incarnation),
        Founding.FRESH,
        0x1234_5678L,
        1,
        1,
        "kit");
  }

  /// Opens the group as the replica with the given incarnation (data directory ID).
  TransportTestHost openGroup(GroupId group, long incarnation) {
    replicas.put(group, replicaState(id, incarnation));
    transport.openGroup(group);
    return this;
  }

  /// Opens the default test group, with 1 as the replica's data directory ID (incarnation).
  TransportTestHost openGroup() {
    return openGroup(GROUP, 1);
  }

  TransportTestHost setPeers(TransportTestHost... others) {
    Map<NodeId, List<String>> addresses = new LinkedHashMap<>();
    for (TransportTestHost other : others) {
      addresses.put(other.id, List.of(other.transport.address()));
    }
    transport.peers(GROUP, addresses);
    return this;
  }

  /// Returns the identity of this host's replica of the group. If the group was never opened, its
  /// data directory ID (incarnation) is taken to be 1.
  Peer peer(GroupId group) {
    ReplicaState own = replicas.getOrDefault(group, replicaState(id, 1));
    return new Peer(id, own.incarnation());
  }

  boolean send(TransportTestHost to, Message message) {
    return transport.send(GROUP, to.peer(GROUP), message);
  }

  Message heartbeat(long round) {
    return new Message.Heartbeat(id, 1, 1, round, 0, 0);
  }

  @Override
  public void opened(GroupLink link) {
    recordEvent(new Event.Opened(link));
    ReplicaState own = replicas.get(link.group());
    if (own != null && runsHandshakes) {
      link.sendHandshake(
          new HandshakeMessage.Hello(link.group(), handshakeNumbers.incrementAndGet(), own, false));
    }
  }

  @Override
  public void handshakeReceived(GroupLink link, HandshakeMessage message) {
    recordEvent(new Event.HandshakeReceived(link, message));
    if (!runsHandshakes) {
      return;
    }
    ReplicaState own = replicas.get(link.group());
    if (own == null) {
      link.refuse(id + " has no replica of " + link.group());
    } else if (message instanceof HandshakeMessage.Hello hello) {
      if (acceptOrReject(link, hello.self())) {
        link.sendHandshake(
            new HandshakeMessage.Answer(link.group(), hello.number(), own, false, own.start()));
      }
    } else if (message instanceof HandshakeMessage.Answer answer) {
      if (acceptOrReject(link, answer.self())) {
        admit(link, message);
        link.sendHandshake(new HandshakeMessage.Confirm(link.group(), answer.number(), null));
      }
    } else if (message instanceof HandshakeMessage.Confirm confirm) {
      admit(link, message);
      link.sendHandshake(new HandshakeMessage.Confirmed(link.group(), confirm.number()));
    } else {
      admit(link, message);
    }
  }

  private boolean acceptOrReject(GroupLink link, ReplicaState other) {
    String refusal = rejectionPolicy.apply(other);
    if (refusal != null) {
      link.refuse(refusal);
      return false;
    }
    peersByLink.put(link, new Peer(link.peer(), other.incarnation()));
    return true;
  }

  private void admit(GroupLink link, HandshakeMessage message) {
    Class<? extends HandshakeMessage> at = admitsAt;
    Peer peer = peersByLink.get(link);
    boolean isDue =
        at == HandshakeMessage.class
            ? !(message instanceof HandshakeMessage.Answer)
            : message.getClass() == at;
    if (peer != null && isDue) {
      link.admit(peer);
      recordEvent(new Event.Admitted(link, peer));
    }
  }

  @Override
  public void refused(GroupLink link, String reason) {
    recordEvent(new Event.Refused(link, reason));
  }

  @Override
  public void closed(GroupLink link) {
    recordEvent(new Event.Closed(link));
  }

  @Override
  public void received(GroupId group, Peer from, Message message) {
    recordEvent(new Event.Received(group, from, message));
    onReceived.accept(from, message);
  }

  @Override
  public void onHostMessage(NodeId from, Payload message) {
    recordEvent(new Event.HostMessageReceived(from, message));
  }

  @Override
  public void requests(List<ClientRequest> batch, ReplySink replies) {
    onRequests.accept(batch, replies);
  }

  private synchronized void recordEvent(Event event) {
    events.add(event);
    if (closed) {
      eventsAfterClose++;
    }
  }

  /// Closes the transport and starts counting any callbacks that still arrive.
  void close() {
    transport.close();
    synchronized (this) {
      closed = true;
    }
  }

  /// Returns the number of events recorded after the transport was closed.
  synchronized int eventsAfterClose() {
    return eventsAfterClose;
  }

  synchronized List<Event> events() {
    return new ArrayList<>(events);
  }

  <T extends Event> List<T> events(Class<T> kind) {
    return events().stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /// Returns the peers to which this host has established a stream for sending log entries. A peer
  /// appears again for each reconnect.
  List<Peer> connected() {
    return events(Event.Admitted.class).stream()
        .filter(one -> one.link().isDialled() && one.link().isForEntries())
        .map(Event.Admitted::peer)
        .toList();
  }

  List<Event.Received> received() {
    return events(Event.Received.class);
  }

  List<Message> messages() {
    return received().stream().map(Event.Received::message).toList();
  }

  /// Returns the received AppendEntries messages that are not empty.
  List<Message.AppendEntries> appends() {
    List<Message.AppendEntries> appends = new ArrayList<>();
    for (Message message : messages()) {
      if (message instanceof Message.AppendEntries append && !append.entries().isEmpty()) {
        appends.add(append);
      }
    }
    return appends;
  }

  /// Returns the round numbers of the received heartbeats, in arrival order.
  List<Long> rounds() {
    List<Long> rounds = new ArrayList<>();
    for (Message message : messages()) {
      if (message instanceof Message.Heartbeat beat) {
        rounds.add(beat.round());
      }
    }
    return rounds;
  }
}
