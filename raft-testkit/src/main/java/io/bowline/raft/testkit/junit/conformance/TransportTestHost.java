package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.GroupWord;
import io.bowline.raft.transport.LocalNode;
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

/**
 * A fake host around the transport under test. It performs the four-message handshake, admits the
 * peers that {@link #judge} accepts, and records every callback in order. Thread-safe.
 */
final class TransportTestHost implements TransportHandler {
  static final ClusterId CLUSTER = ClusterId.of("conformance");
  static final GroupId GROUP = GroupId.of("kit");
  static final int MAX_MESSAGE_BYTES = 1 << 20;

  /** A recorded transport callback or peer admission. */
  sealed interface Told {
    /** An outbound link opened and is ready for the handshake. */
    record Opened(GroupLink link) implements Told {}

    /** A handshake message arrived. */
    record Said(GroupLink link, GroupWord word) implements Told {}

    /** This host admitted the peer replica on the link. */
    record Admitted(GroupLink link, Peer peer) implements Told {}

    /** The peer rejected the handshake. */
    record Refused(GroupLink link, String reason) implements Told {}

    /** The group's link closed. */
    record Closed(GroupLink link) implements Told {}

    /** A Raft message arrived. */
    record Received(GroupId group, Peer from, Message message) implements Told {}

    /** A host message arrived. */
    record Heard(NodeId from, Payload word) implements Told {}
  }

  final NodeId id;
  final Transport transport;
  private final Map<GroupId, DirectoryState> directories = new ConcurrentHashMap<>();
  private final Map<GroupLink, Peer> heard = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final List<Told> told = new ArrayList<>();
  private boolean closed;
  private int late;

  /** Returns the reason to reject a replica's handshake, or null to accept it. */
  volatile Function<DirectoryState, @Nullable String> judge = directory -> null;

  /**
   * The handshake message type on which this host admits a peer. {@code GroupWord.class} means the
   * normal behavior (on Confirm or Confirmed), and {@code null} means never.
   */
  volatile @Nullable Class<? extends GroupWord> admitsAt = GroupWord.class;

  /** Runs in the callback, on the transport's thread. */
  volatile BiConsumer<Peer, Message> onReceived = (peer, message) -> {};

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

  /** Returns the identity that the given replica presents in a handshake. */
  static DirectoryState directory(NodeId id, long incarnation) {
    return new DirectoryState(
        new Incarnation(id.hashCode(), incarnation),
        new StartPair(incarnation, 7 * incarnation),
        Founding.FRESH,
        0x1234_5678L,
        1,
        "kit");
  }

  /** Opens the group with the given incarnation. */
  TransportTestHost serves(GroupId group, long incarnation) {
    directories.put(group, directory(id, incarnation));
    transport.openGroup(group);
    return this;
  }

  /** Opens the default test group with incarnation 1. */
  TransportTestHost serves() {
    return serves(GROUP, 1);
  }

  TransportTestHost knows(TransportTestHost... others) {
    Map<NodeId, List<String>> addresses = new LinkedHashMap<>();
    for (TransportTestHost other : others) {
      addresses.put(other.id, List.of(other.transport.address()));
    }
    transport.peers(GROUP, addresses);
    return this;
  }

  /**
   * Returns this host's replica of the group, assuming incarnation 1 if the group was never opened.
   */
  Peer peer(GroupId group) {
    DirectoryState own = directories.getOrDefault(group, directory(id, 1));
    return new Peer(id, own.incarnation());
  }

  boolean send(TransportTestHost to, Message message) {
    return transport.send(GROUP, to.peer(GROUP), message);
  }

  Message beat(long round) {
    return new Message.Heartbeat(id, 1, 1, round, 0, 0);
  }

  @Override
  public void opened(GroupLink link) {
    note(new Told.Opened(link));
    DirectoryState own = directories.get(link.group());
    if (own != null) {
      link.say(new GroupWord.Hello(link.group(), numbers.incrementAndGet(), own));
    }
  }

  @Override
  public void said(GroupLink link, GroupWord word) {
    note(new Told.Said(link, word));
    DirectoryState own = directories.get(link.group());
    if (own == null) {
      link.refuse(id + " has no replica of " + link.group());
    } else if (word instanceof GroupWord.Hello hello) {
      if (isWelcome(link, hello.self())) {
        link.say(new GroupWord.Answer(link.group(), hello.number(), own, own.start()));
      }
    } else if (word instanceof GroupWord.Answer answer) {
      if (isWelcome(link, answer.self())) {
        admit(link, word);
        link.say(new GroupWord.Confirm(link.group(), answer.number(), null));
      }
    } else if (word instanceof GroupWord.Confirm confirm) {
      admit(link, word);
      link.say(new GroupWord.Confirmed(link.group(), confirm.number()));
    } else {
      admit(link, word);
    }
  }

  private boolean isWelcome(GroupLink link, DirectoryState other) {
    String refusal = judge.apply(other);
    if (refusal != null) {
      link.refuse(refusal);
      return false;
    }
    heard.put(link, new Peer(link.peer(), other.incarnation()));
    return true;
  }

  private void admit(GroupLink link, GroupWord word) {
    Class<? extends GroupWord> at = admitsAt;
    Peer peer = heard.get(link);
    boolean isDue =
        at == GroupWord.class ? !(word instanceof GroupWord.Answer) : word.getClass() == at;
    if (peer != null && isDue) {
      link.admit(peer);
      note(new Told.Admitted(link, peer));
    }
  }

  @Override
  public void refused(GroupLink link, String reason) {
    note(new Told.Refused(link, reason));
  }

  @Override
  public void closed(GroupLink link) {
    note(new Told.Closed(link));
  }

  @Override
  public void received(GroupId group, Peer from, Message message) {
    note(new Told.Received(group, from, message));
    onReceived.accept(from, message);
  }

  @Override
  @SuppressWarnings("deprecation") // Older transports call this name.
  public void told(NodeId from, Payload message) {
    onHostMessage(from, message);
  }

  @Override
  public void onHostMessage(NodeId from, Payload word) {
    note(new Told.Heard(from, word));
  }

  @Override
  public void requests(List<ClientRequest> batch, ReplySink replies) {
    throw new AssertionError("unexpected client request: these tests have no clients");
  }

  private synchronized void note(Told what) {
    told.add(what);
    if (closed) {
      late++;
    }
  }

  /** Closes the transport and starts counting any callbacks that still arrive. */
  void close() {
    transport.close();
    synchronized (this) {
      closed = true;
    }
  }

  /** Returns the number of events recorded after the transport was closed. */
  synchronized int late() {
    return late;
  }

  synchronized List<Told> events() {
    return new ArrayList<>(told);
  }

  <T extends Told> List<T> events(Class<T> kind) {
    return events().stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** Returns the peer of each admission on an outbound replication link, including reconnects. */
  List<Peer> connected() {
    return events(Told.Admitted.class).stream()
        .filter(one -> one.link().isDialled() && one.link().isForEntries())
        .map(Told.Admitted::peer)
        .toList();
  }

  List<Told.Received> received() {
    return events(Told.Received.class);
  }

  List<Message> messages() {
    return received().stream().map(Told.Received::message).toList();
  }

  /** Returns the received AppendEntries messages that are not empty. */
  List<Message.AppendEntries> appends() {
    List<Message.AppendEntries> appends = new ArrayList<>();
    for (Message message : messages()) {
      if (message instanceof Message.AppendEntries append && !append.entries().isEmpty()) {
        appends.add(append);
      }
    }
    return appends;
  }

  /** Returns the round numbers of the received heartbeats, in arrival order. */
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
