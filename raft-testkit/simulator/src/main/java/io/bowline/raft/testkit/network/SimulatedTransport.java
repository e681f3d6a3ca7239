package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessDied;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The transport of one node process over the [SimulatedNetwork].
final class SimulatedTransport implements Transport {
  static final long REDIAL_NANOS = 200_000_000;

  /// The key for looking up the connection on which to send a message.
  private record Route(GroupId group, Peer peer, boolean dialled, boolean forEntries) {}

  private final SimulatedNetwork network;
  private final ProcessLifetime life;
  private final String address;

  /// The open groups. Each value numbers the call that opened the group, from 1.
  private final Map<GroupId, Long> groups = new LinkedHashMap<>();

  private final AddressBook peers = new AddressBook();
  private final Map<NodeId, PeerDialer> dialers = new LinkedHashMap<>();
  private final List<SimulatedConnection> accepted = new ArrayList<>();
  private final Map<Route, SimulatedLink> routes = new LinkedHashMap<>();
  private @Nullable LocalNode local;
  private @Nullable TransportHandler handler;
  private boolean closed;
  private long dials;
  private long openings;

  SimulatedTransport(SimulatedNetwork network, ProcessLifetime life, String address) {
    this.network = network;
    this.life = life;
    this.address = address;
  }

  ProcessLifetime life() {
    return life;
  }

  int slot() {
    return life.slot();
  }

  /// Returns whether the transport is closed or its process has died.
  boolean isClosed() {
    return closed || life.isDead();
  }

  @Override
  public void start(LocalNode localNode, TransportHandler transportHandler) throws IOException {
    if (life.isDead()) {
      throw new ProcessDied();
    }
    if (network.endpoint(slot()) != null) {
      throw new IOException(address + " is in use");
    }
    local = localNode;
    handler = transportHandler;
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
    return !isClosed() && groups.containsKey(group);
  }

  /// Returns a number that changes when the group is closed or opened again.
  long openingOf(GroupId group) {
    return groups.getOrDefault(group, 0L);
  }

  @Override
  public void openGroup(GroupId group) {
    groups.putIfAbsent(group, ++openings);
    for (PeerDialer link : List.copyOf(dialers.values())) {
      link.open(group);
    }
    for (SimulatedConnection connection : List.copyOf(accepted)) {
      connection.onGroupOpened(group);
    }
  }

  @Override
  public void closeGroup(GroupId group) {
    groups.remove(group);
    peers.remove(group);
    for (PeerDialer link : List.copyOf(dialers.values())) {
      link.forget(group);
    }
    for (SimulatedConnection connection : List.copyOf(accepted)) {
      connection.forget(this, group);
    }
  }

  @Override
  public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    Set<NodeId> before = peers.firstAddresses(group).keySet();
    peers.put(group, addresses);
    before.stream().filter(peer -> !addresses.containsKey(peer)).forEach(peer -> drop(group, peer));
    for (Map.Entry<NodeId, List<String>> peer : addresses.entrySet()) {
      if (!peer.getKey().equals(local().node()) && !before.contains(peer.getKey())) {
        dialers.computeIfAbsent(peer.getKey(), id -> new PeerDialer(this, network, id)).open(group);
      }
    }
  }

  private void drop(GroupId group, NodeId peer) {
    PeerDialer link = dialers.get(peer);
    if (link != null && peers.addressesOf(peer).isEmpty()) {
      dialers.remove(peer);
      link.close();
    } else if (link != null) {
      link.forget(group);
    }
  }

  List<GroupId> groups() {
    return List.copyOf(groups.keySet());
  }

  AddressBook addressBook() {
    return peers;
  }

  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    if (isClosed() || (!message.isReply() && !peers.hasPeer(group, to.id()))) {
      return false;
    }
    SimulatedLink link =
        routes.get(new Route(group, to, !message.isReply(), usesEntryConnection(message)));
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

  /// Returns the index of the machine that holds a replica, or null if the replica no longer
  /// exists. Falls back to the node's default address, because a reply may go to a peer whose
  /// address was never configured.
  private @Nullable Integer slotOf(GroupId group, Peer replica) {
    List<String> addresses = peers.addressesOf(replica.id());
    Integer slot =
        network.slotOf(addresses.isEmpty() ? Names.address(replica.id()) : addresses.getFirst());
    return slot == null || network.observers().isGone(group, slot, replica) ? null : slot;
  }

  /// Narrower than [Message#isBulk]: simulated snapshots use the control connection.
  private static boolean usesEntryConnection(Message message) {
    return message instanceof Message.AppendEntries || message instanceof Message.AppendReply;
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    network.simulation().trace().line(network.simulation().now(), slot(), reason);
    for (boolean dialled : new boolean[] {false, true}) {
      for (boolean forEntries : new boolean[] {false, true}) {
        SimulatedLink link = routes.get(new Route(group, peer, dialled, forEntries));
        if (link != null) {
          link.revokeAdmission();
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
  public boolean sendHostMessage(NodeId to, Payload content) {
    PeerDialer link = dialers.get(to);
    return !isClosed() && link != null && link.sendHostMessage(content);
  }

  void deliverHostMessage(NodeId from, Payload content) {
    runIfOpen(
        () -> handler().onHostMessage(from, network.hostMessageFilter.apply(slot(), content)));
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public void close() {
    closed = true;
    // To its peers, a closed transport looks like a crashed process: its connections are reset.
    network.crashed(life);
  }

  // Callbacks from connections.

  /// Called when a peer's handshake is accepted. Sends the group's messages to that peer over this
  /// link from now on. Any older connection for the same purpose is closed, so that the node that
  /// opened it reconnects.
  void admitted(SimulatedLink link, Peer peer) {
    Route route = new Route(link.group(), peer, link.isDialled(), link.isForEntries());
    SimulatedLink older = routes.put(route, link);
    if (older != null && older != link) {
      older.connection().closeBy(this);
    }
  }

  void removeRoute(SimulatedLink link, Peer peer) {
    Route route = new Route(link.group(), peer, link.isDialled(), link.isForEntries());
    routes.remove(route, link);
  }

  private void runIfOpen(Runnable call) {
    if (!isClosed()) {
      network.simulation().run(call);
    }
  }

  void opened(SimulatedLink link) {
    runIfOpen(() -> handler().opened(link));
  }

  void deliverHandshake(SimulatedLink link, HandshakeMessage content) {
    runIfOpen(() -> handler().handshakeReceived(link, content));
  }

  void refused(SimulatedLink link, String reason) {
    network.simulation().trace().line(network.simulation().now(), slot(), reason);
    runIfOpen(() -> handler().refused(link, reason));
  }

  void closed(SimulatedLink link) {
    runIfOpen(() -> handler().closed(link));
  }

  void received(
      SimulatedConnection connection,
      ProcessLifetime sender,
      GroupId group,
      Peer from,
      Message original) {
    Simulation simulation = network.simulation();
    Message altered = network.invalidNumbers().maybeAlter(sender, group, original);
    simulation.marks().hitIf(altered != null, NetworkCoverage.ABSURD_NUMBER);
    Message message = altered == null ? original : altered;
    network.observers().received(group, sender, slot(), original, altered != null);
    String problem = message.problem();
    if (problem == null) {
      runIfOpen(() -> handler().received(group, from, message));
    } else if (altered == null) {
      throw simulation.failure(
          "HONEST_UNDERSTOOD", from.id() + " sent an invalid message: " + problem);
    } else {
      simulation.trace().line(simulation.now(), slot(), problem);
      connection.breakNow();
    }
  }

  /// Schedules a retry of a refused handshake, because the cause may be temporary.
  void openLater(SimulatedConnection connection, GroupId group) {
    long later = REDIAL_NANOS + network.random().nextLong(4 * REDIAL_NANOS);
    Simulation simulation = network.simulation();
    simulation.at(simulation.now() + later, new HandshakeRetry(life, connection, group));
  }

  void accept(SimulatedConnection connection) {
    accepted.add(connection);
  }

  /// Returns the next connection attempt number, starting at 1.
  long nextDial() {
    return ++dials;
  }

  /// Returns whether a connection dialled by the peer is open.
  boolean isDialledBy(NodeId peer) {
    return accepted.stream().anyMatch(open -> open.dialer().local().node().equals(peer));
  }

  /// Notifies each group that uses the peer that its process seems to have exited.
  void reportPeerExit(NodeId peer, long connection) {
    for (GroupId group : groups()) {
      if (peers.hasPeer(group, peer)) {
        runIfOpen(() -> handler().gone(group, peer, connection));
      }
    }
  }

  void lost(SimulatedConnection connection) {
    accepted.remove(connection);
    for (PeerDialer link : dialers.values()) {
      if (!isClosed()) {
        link.lost(connection);
      }
    }
  }
}
