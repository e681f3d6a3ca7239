package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.ProcessDied;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.transport.GroupWord;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The transport of one node process over the {@link SimulatedNetwork}. */
final class SimulatedTransport implements Transport {
  static final long REDIAL_NANOS = 200_000_000;

  /** The key that selects the link for an outgoing message. */
  private record Route(GroupId group, Peer peer, boolean dialled, boolean forEntries) {}

  private final SimulatedNetwork network;
  private final Life life;
  private final String address;
  private final Set<GroupId> groups = new LinkedHashSet<>();
  private final AddressBook peers = new AddressBook();
  private final Map<NodeId, PeerDialer> links = new LinkedHashMap<>();
  private final List<SimulatedConnection> accepted = new ArrayList<>();
  private final Map<Route, SimulatedLink> routes = new LinkedHashMap<>();
  private @Nullable LocalNode local;
  private @Nullable TransportHandler handler;
  private boolean closed;
  private long dials;

  SimulatedTransport(SimulatedNetwork network, Life life, String address) {
    this.network = network;
    this.life = life;
    this.address = address;
  }

  Life life() {
    return life;
  }

  int slot() {
    return life.slot();
  }

  /** Returns whether the transport is closed or its process has died. */
  boolean isGone() {
    return closed || life.isDead();
  }

  @Override
  public void start(LocalNode localNode, TransportHandler itsHandler) throws IOException {
    if (life.isDead()) {
      throw new ProcessDied();
    }
    if (network.endpoint(slot()) != null) {
      throw new IOException(address + " is in use");
    }
    local = localNode;
    handler = itsHandler;
    network.opened(this);
  }

  LocalNode local() {
    if (local == null) {
      throw new IllegalStateException("the transport has not been started");
    }
    return local;
  }

  TransportHandler handler() {
    if (handler == null) {
      throw new IllegalStateException("the transport has not been started");
    }
    return handler;
  }

  boolean serves(GroupId group) {
    return !isGone() && groups.contains(group);
  }

  @Override
  public void openGroup(GroupId group) {
    groups.add(group);
    for (PeerDialer link : List.copyOf(links.values())) {
      link.open(group);
    }
    for (SimulatedConnection connection : List.copyOf(accepted)) {
      connection.served(group);
    }
  }

  @Override
  public void closeGroup(GroupId group) {
    groups.remove(group);
    peers.remove(group);
    for (PeerDialer link : List.copyOf(links.values())) {
      link.forget(group);
    }
    for (SimulatedConnection connection : List.copyOf(accepted)) {
      connection.forget(this, group);
    }
  }

  @Override
  public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    Set<NodeId> before = peers.first(group).keySet();
    peers.put(group, addresses);
    before.stream().filter(peer -> !addresses.containsKey(peer)).forEach(peer -> drop(group, peer));
    for (Map.Entry<NodeId, List<String>> peer : addresses.entrySet()) {
      if (!peer.getKey().equals(local().node()) && !before.contains(peer.getKey())) {
        links.computeIfAbsent(peer.getKey(), id -> new PeerDialer(this, network, id)).open(group);
      }
    }
  }

  private void drop(GroupId group, NodeId peer) {
    PeerDialer link = links.get(peer);
    if (link != null && peers.of(peer).isEmpty()) {
      links.remove(peer);
      link.hangUp();
    } else if (link != null) {
      link.forget(group);
    }
  }

  List<GroupId> groups() {
    return List.copyOf(groups);
  }

  AddressBook book() {
    return peers;
  }

  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    if (isGone() || (!isReply(message) && !peers.wants(group, to.id()))) {
      return false;
    }
    SimulatedLink link = routes.get(new Route(group, to, !isReply(message), isOfEntries(message)));
    Integer slot = slotOf(group, to);
    if (slot != null) {
      network.counts().sent++;
      network.observers().sent(group, slot(), slot, message);
    }
    boolean taken = link != null && link.connection().send(link, message);
    if (slot != null && !taken) {
      network.observers().refused(group, slot(), slot, message);
    }
    return taken;
  }

  /**
   * Returns a replica's slot, or null if the replica no longer exists. The recipient of a reply may
   * be missing from the address book.
   */
  private @Nullable Integer slotOf(GroupId group, Peer directory) {
    List<String> places = peers.of(directory.id());
    Integer slot = network.slotOf(places.isEmpty() ? Names.address(directory.id()) : places.get(0));
    return slot == null || network.observers().isGone(group, slot, directory) ? null : slot;
  }

  /** Classifies by class name, so that new message types need no changes here. */
  private static boolean isReply(Message message) {
    return message.getClass().getSimpleName().endsWith("Reply");
  }

  private static boolean isOfEntries(Message message) {
    return message.getClass().getSimpleName().startsWith("Append");
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    network.simulation().trace().line(network.simulation().now(), slot(), reason);
    for (boolean dialled : new boolean[] {false, true}) {
      for (boolean forEntries : new boolean[] {false, true}) {
        SimulatedLink link = routes.get(new Route(group, peer, dialled, forEntries));
        if (link != null) {
          link.part();
          link.connection().closeBy(this);
        }
      }
    }
  }

  @Override
  public boolean supportsHostMessages() {
    return true;
  }

  @Override
  public boolean sendHostMessage(NodeId to, Payload word) {
    PeerDialer link = links.get(to);
    return !isGone() && link != null && link.tell(word);
  }

  void told(NodeId from, Payload word) {
    tell(() -> handler().onHostMessage(from, word));
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public void close() {
    closed = true;
    network.crashed(life); // Closing resets connections just as a crash does.
  }

  // Callbacks from connections.

  /**
   * Routes a peer's messages over this link. An older connection for the same route is closed, so
   * that its dialer reconnects.
   */
  void admitted(SimulatedLink link, Peer peer) {
    Route route = new Route(link.group(), peer, link.isDialled(), link.isForEntries());
    SimulatedLink older = routes.put(route, link);
    if (older != null && older != link) {
      older.connection().closeBy(this);
    }
  }

  void parted(SimulatedLink link, Peer peer) {
    Route route = new Route(link.group(), peer, link.isDialled(), link.isForEntries());
    routes.remove(route, link);
  }

  private void tell(Runnable call) {
    if (!isGone()) {
      network.simulation().run(call);
    }
  }

  void opened(SimulatedLink link) {
    tell(() -> handler().opened(link));
  }

  void said(SimulatedLink link, GroupWord word) {
    tell(() -> handler().said(link, word));
  }

  void refused(SimulatedLink link, String reason) {
    network.simulation().trace().line(network.simulation().now(), slot(), reason);
    tell(() -> handler().refused(link, reason));
  }

  void closed(SimulatedLink link) {
    tell(() -> handler().closed(link));
  }

  void received(
      SimulatedConnection connection, Life sender, GroupId group, Peer from, Message said) {
    Simulation simulation = network.simulation();
    Message absurd = network.absurd().instead(sender, group, said);
    simulation.marks().hitIf(absurd != null, NetworkCoverage.ABSURD_NUMBER);
    Message message = absurd == null ? said : absurd;
    network.observers().received(group, sender, slot(), said, absurd != null);
    String problem = message.problem();
    if (problem == null) {
      tell(() -> handler().received(group, from, message));
    } else if (absurd == null) {
      throw simulation.failure(
          "HONEST_UNDERSTOOD", from.id() + " sent an invalid message: " + problem);
    } else {
      simulation.trace().line(simulation.now(), slot(), problem);
      connection.breakNow();
    }
  }

  /** Schedules a retry of a refused handshake, because the cause may be temporary. */
  void openLater(SimulatedConnection connection, GroupId group) {
    long later = REDIAL_NANOS + network.random().nextLong(4 * REDIAL_NANOS);
    Simulation simulation = network.simulation();
    simulation.at(simulation.now() + later, new HandshakeRetry(life, connection, group));
  }

  void accept(SimulatedConnection connection) {
    accepted.add(connection);
  }

  /** Returns the next connection attempt number, starting at 1. */
  long nextDial() {
    return ++dials;
  }

  /** Returns whether a connection dialled by the peer is open. */
  boolean isDialledBy(NodeId peer) {
    return accepted.stream().anyMatch(open -> open.dialer().local().node().equals(peer));
  }

  /** Notifies each group that uses the peer that its process seems to have exited. */
  void gone(NodeId peer, long connection) {
    for (GroupId group : groups()) {
      if (peers.wants(group, peer)) {
        tell(() -> handler().gone(group, peer, connection));
      }
    }
  }

  void lost(SimulatedConnection connection) {
    accepted.remove(connection);
    for (PeerDialer link : links.values()) {
      if (!isGone()) {
        link.lost(connection);
      }
    }
  }
}
