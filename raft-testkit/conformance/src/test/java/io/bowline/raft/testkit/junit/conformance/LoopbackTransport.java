package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// A minimal in-process transport that passes the conformance tests. A background thread opens
/// missing connections and links every few milliseconds. Subclasses override a hook to introduce a
/// defect.
class LoopbackTransport implements Transport {
  private static final long TICK_NANOS = 3_000_000;
  private static final int RETRY_TICKS = 5;

  final LoopbackNet net;
  private final String address;
  private final Set<GroupId> groups = ConcurrentHashMap.newKeySet();
  private final Map<GroupId, Map<NodeId, List<String>>> peers = new ConcurrentHashMap<>();
  final List<LoopbackConnection> dialed = new CopyOnWriteArrayList<>();
  final List<LoopbackConnection> accepted = new CopyOnWriteArrayList<>();
  private final Map<String, Integer> attempts = new ConcurrentHashMap<>();
  private final Object deliveryLock = new Object();
  private @Nullable LocalNode local;
  private @Nullable TransportHandler handler;
  private final AtomicInteger ticks = new AtomicInteger(1);
  private volatile boolean closed;

  LoopbackTransport(LoopbackNet net, @Nullable String address) {
    this.net = net;
    this.address = address == null ? net.newAddress() : address;
  }

  // Hooks that faulty subclasses override.

  long maxQueuedBytes() {
    return 1 << 20;
  }

  /// Returns whether `send` reports success for a message dropped by a full queue.
  boolean dropsSilently() {
    return false;
  }

  boolean dropsHandshakesWhenFull() {
    return false;
  }

  boolean admitsOnClosedStream() {
    return false;
  }

  boolean logsRefusals() {
    return true;
  }

  boolean usesReplicationStream(Message message) {
    return message.isBulk();
  }

  /// Returns whether a dial through a stalled proxy fails, instead of waiting for ever.
  boolean timesOutDials() {
    return true;
  }

  /// Returns whether to reconnect after the given connection has closed.
  boolean redials(LoopbackConnection ended) {
    return true;
  }

  /// Returns the reason to reject a connection between the two nodes, or null to accept it.
  @Nullable String refusal(NodeId expected, LocalNode one, LocalNode other) {
    if (!one.cluster().equals(other.cluster())) {
      return one.node()
          + " belongs to cluster "
          + one.cluster()
          + ", but "
          + other.node()
          + " belongs to cluster "
          + other.cluster();
    }
    return expected.equals(other.node())
        ? null
        : "expected node " + expected + ", but reached " + other.node();
  }

  /// Returns whether to drop the message because of its size.
  boolean isTooLarge(Message message, LocalNode peer) {
    return false;
  }

  /// Returns whether incoming Raft messages are dropped until the sender's handshake has been
  /// accepted.
  boolean requiresAdmission() {
    return true;
  }

  /// Returns whether messages for the replica should use this link.
  boolean leadsTo(LoopbackLink link, Peer to) {
    return to.equals(link.admitted());
  }

  /// Called when a replica's handshake is accepted. Closes the older connections to that replica
  /// that the new one replaces.
  void admitted(LoopbackLink link, Peer peer) {
    for (LoopbackConnection one : link.isDialled() ? dialed : accepted) {
      LoopbackLink older = one.link(link.isDialled(), link.group());
      if (one != link.connection
          && one.forEntries == link.isForEntries()
          && older != null
          && peer.equals(older.admitted())) {
        one.close();
      }
    }
  }

  /// Returns whether a handshake request on this connection is passed to the handler once the group
  /// that it names is open.
  boolean deliversHello(LoopbackConnection connection) {
    return true;
  }

  /// Returns whether to retry a handshake that the peer rejected. `notServed` is true if the reason
  /// was that the peer had not opened the group.
  boolean retriesRefusedLink(boolean notServed) {
    return true;
  }

  /// Selects the address to dial for the given attempt.
  String chooseAddress(List<String> addresses, int attempt) {
    return addresses.get(attempt % addresses.size());
  }

  /// Passes a handshake message to the handler.
  void deliverHandshake(LoopbackLink link, HandshakeMessage word) {
    handler().handshakeReceived(link, word);
  }

  /// Passes a Raft message to the handler, unless the transport or group is closed.
  void deliver(GroupId group, Peer from, Message message) {
    synchronized (deliveryLock) {
      if (!closed && groups.contains(group)) {
        handler().received(group, from, message);
      }
    }
  }

  // Transport implementation.

  final TransportHandler handler() {
    return Objects.requireNonNull(handler, "call start() first");
  }

  final LocalNode local() {
    return Objects.requireNonNull(local, "call start() first");
  }

  final NodeId node() {
    return local().node();
  }

  @Override
  public void start(LocalNode localNode, TransportHandler itsHandler) throws IOException {
    local = localNode;
    handler = itsHandler;
    net.listen(address, this);
    net.pool.execute(this::runConnectLoop);
  }

  private void runConnectLoop() {
    while (!closed) {
      ticks.incrementAndGet();
      peers.forEach((group, addresses) ->
          addresses.forEach((peer, where) -> {
            if (groups.contains(group)) {
              connect(group, peer, where, false);
              connect(group, peer, where, true);
            }
          }));
      LockSupport.parkNanos(TICK_NANOS);
    }
  }

  private void connect(GroupId group, NodeId peer, List<String> where, boolean forEntries) {
    LoopbackConnection open = null;
    for (LoopbackConnection one : dialed) {
      if (one.forEntries == forEntries && one.acceptor.node().equals(peer)) {
        open = one;
      }
    }
    if (open != null && open.isClosed() && redials(open)) {
      dialed.remove(open);
      open = null;
    }
    if (open == null) {
      int attempt = attempts.merge(peer + (forEntries ? "/entries" : ""), 1, Integer::sum);
      open = dial(peer, chooseAddress(where, attempt - 1), forEntries);
    }
    if (open != null && !open.isClosed()) {
      open(open.getOrCreateLink(true, group));
    }
  }

  private @Nullable LoopbackConnection dial(NodeId peer, String where, boolean forEntries) {
    LoopbackTransport other = net.resolve(where);
    if (other == null || other.closed) {
      return null;
    }
    LoopbackNet.LoopbackCable cable = net.cable(where);
    if (cable != null && cable.isStalledAt(1) && timesOutDials()) {
      return null;
    }
    String refusal = refusal(peer, local(), other.local());
    if (refusal != null) {
      net.logRefusal(this, other, refusal);
      return null;
    }
    LoopbackConnection made = new LoopbackConnection(net, this, other, forEntries, cable);
    other.accepted.add(made);
    dialed.add(made);
    return made;
  }

  /// Asks the handler to start a handshake if the link is new or its retry delay has elapsed.
  private void open(LoopbackLink link) {
    synchronized (deliveryLock) {
      boolean isDue = link.refusedAtTick > 0 && ticks.get() - link.refusedAtTick > RETRY_TICKS;
      if (!closed && (!link.handlerNotified || isDue)) {
        link.handlerNotified = true;
        link.refusedAtTick = 0;
        handler().opened(link);
      }
    }
  }

  void refused(LoopbackLink link, String reason) {
    net.logRefusal(this, link.connection.other(this), link.group() + ": " + reason);
    link.refusedAtTick = link.isDialled() && retriesRefusedLink(false) ? ticks.get() : 0;
  }

  final void onReceived(LoopbackConnection on, boolean isDialled, GroupId group, Object content) {
    synchronized (deliveryLock) {
      if (closed) {
        return;
      }
      if (content instanceof HandshakeMessage.Hello hello) {
        onHello(on.getOrCreateLink(false, group), hello);
        return;
      }
      if (content instanceof LoopbackConnection.HostMessage word) {
        handler().onHostMessage(word.from(), word.bytes());
        return;
      }
      LoopbackLink link = on.link(isDialled, group);
      if (link == null) {
        return;
      }
      if (content instanceof HandshakeMessage word) {
        deliverHandshake(link, word);
      } else if (content instanceof LoopbackConnection.Refusal refusal) {
        refused(link, refusal);
      } else if (content instanceof Message message) {
        Peer from = link.admitted();
        if (from == null && !requiresAdmission()) {
          from =
              new Peer(link.peer(), TransportTestHost.replicaState(link.peer(), 1).incarnation());
        }
        if (from != null) {
          deliver(group, from, message);
        }
      }
    }
  }

  private void onHello(LoopbackLink link, HandshakeMessage.Hello hello) {
    link.hello = hello;
    if (groups.contains(link.group()) && deliversHello(link.connection)) {
      link.handlerNotified = true;
      deliverHandshake(link, hello);
    } else {
      String reason = node() + " does not serve " + link.group();
      link.connection.refuse(false, link.group(), new LoopbackConnection.Refusal(reason, true));
    }
  }

  private void refused(LoopbackLink link, LoopbackConnection.Refusal refusal) {
    boolean wasAdmitted = link.admitted() != null;
    link.revokeAdmission();
    if (refusal.notServed() && (wasAdmitted || !link.isDialled())) {
      // Remove the link; the dialing side recreates it in the next iteration of its connect loop.
      link.connection.removeLink(link.isDialled(), link.group());
      notifyClosed(link);
    } else {
      if (link.handlerNotified) {
        handler().refused(link, refusal.reason());
      }
      link.refusedAtTick = retriesRefusedLink(refusal.notServed()) ? ticks.get() : 0;
    }
  }

  private void notifyClosed(LoopbackLink link) {
    link.revokeAdmission();
    if (link.handlerNotified && !closed) {
      link.handlerNotified = false;
      handler().closed(link);
    }
  }

  /// Removes a closed connection and notifies the handler that its links are closed.
  @SuppressWarnings("ReferenceEquality") // compares identities
  final void onConnectionClosed(LoopbackConnection connection) {
    synchronized (deliveryLock) {
      accepted.remove(connection);
      connection.takeLinks(connection.dialer == this).forEach(this::notifyClosed);
    }
  }

  @Override
  public void openGroup(GroupId group) {
    groups.add(group);
    net.pool.execute(() -> deliverPendingHellos(group));
  }

  private void deliverPendingHellos(GroupId group) {
    synchronized (deliveryLock) {
      for (LoopbackConnection one : accepted) {
        LoopbackLink link = one.link(false, group);
        HandshakeMessage.Hello hello = link == null ? null : link.hello;
        if (link != null && hello != null && isDue(link)) {
          link.handlerNotified = true;
          deliverHandshake(link, hello);
        }
      }
    }
  }

  private boolean isDue(LoopbackLink link) {
    return !closed
        && groups.contains(link.group())
        && !link.handlerNotified
        && deliversHello(link.connection);
  }

  @Override
  public void closeGroup(GroupId group) {
    groups.remove(group);
    for (boolean isDialled : new boolean[] {true, false}) {
      for (LoopbackConnection one : isDialled ? dialed : accepted) {
        LoopbackLink link = one.removeLink(isDialled, group);
        if (link != null) {
          link.revokeAdmission();
          one.refuse(
              isDialled, group, new LoopbackConnection.Refusal(node() + " closed the group", true));
          net.pool.execute(() -> closedHere(link));
        }
      }
    }
  }

  private void closedHere(LoopbackLink link) {
    synchronized (deliveryLock) {
      notifyClosed(link);
    }
  }

  @Override
  public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    peers.put(group, Map.copyOf(addresses));
  }

  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    net.sends.incrementAndGet();
    if (closed) {
      return false;
    }
    boolean isReply = message.isReply();
    if (!isReply && !peers.getOrDefault(group, Map.of()).containsKey(to.id())) {
      return false;
    }
    LoopbackLink route = null;
    for (LoopbackConnection one : isReply ? accepted : dialed) {
      LoopbackLink link = one.link(!isReply, group);
      if (one.forEntries == usesReplicationStream(message) && link != null && leadsTo(link, to)) {
        route = link;
      }
    }
    return route != null
        && !isTooLarge(message, route.connection.other(this).local())
        && route.connection.offer(!isReply, group, message);
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    for (boolean isDialled : new boolean[] {true, false}) {
      for (LoopbackConnection one : new ArrayList<>(isDialled ? dialed : accepted)) {
        LoopbackLink link = one.link(isDialled, group);
        if (link != null && peer.equals(link.admitted())) {
          net.logRefusal(this, one.other(this), reason);
          one.close();
        }
      }
    }
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public void close() {
    synchronized (deliveryLock) {
      closed = true;
    }
    net.unbind(address, this);
    dialed.forEach(LoopbackConnection::close);
    accepted.forEach(LoopbackConnection::close);
  }
}
