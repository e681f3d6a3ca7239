package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.testkit.engine.Event;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Maintains a node's two outgoing connections to a peer, one for control messages and one for
/// entries, and redials when either breaks.
final class PeerDialer {
  private static final long REDIAL_NANOS = SimulatedTransport.REDIAL_NANOS;

  private final SimulatedTransport transport;
  private final SimulatedNetwork network;
  private final AddressBook peers;
  private final NodeId peer;
  private @Nullable SimulatedConnection control;
  private @Nullable SimulatedConnection entries;
  private int attempts;
  private boolean closed;

  /// The sequence number of the latest attempt to open the connection for control messages, such as
  /// heartbeats and votes.
  private long lastDialNumber;

  /// True if the peer reset or refused the connection for control messages, which suggests that its
  /// process exited, and this has not yet been reported to the local node.
  private boolean seemsGone;

  PeerDialer(SimulatedTransport transport, SimulatedNetwork network, NodeId peer) {
    this.transport = transport;
    this.network = network;
    this.peers = transport.addressBook();
    this.peer = peer;
    dialAfter(0, false);
    dialAfter(0, true);
  }

  private @Nullable SimulatedConnection connection(boolean forEntries) {
    return forEntries ? entries : control;
  }

  /// Returns the index of the machine to connect to, or null if the address is unknown. After each
  /// failed attempt, the peer's next address is used.
  private @Nullable Integer slotToDial() {
    List<String> addresses = peers.addressesOf(peer);
    return addresses.isEmpty() ? null : network.slotOf(addresses.get(attempts % addresses.size()));
  }

  private void dialAfter(long backoff, boolean forEntries) {
    Integer targetSlot = slotToDial();
    long delay =
        targetSlot == null || targetSlot == transport.slot()
            ? 0
            : network.delay(transport.slot(), targetSlot);
    network
        .simulation()
        .at(
            // Cap the network latency of the connection attempt, because the fault that slows the
            // network may end while the attempt is waiting.
            network.simulation().now() + backoff + Math.min(delay, REDIAL_NANOS),
            new Event(Event.Kind.CONNECTION, transport.life()) {
              @Override
              public void happen() {
                dial(forEntries);
              }

              @Override
              public String describe() {
                return "dials " + peer + (forEntries ? " for entries" : "");
              }
            });
  }

  private void dial(boolean forEntries) {
    if (closed || transport.isClosed() || connection(forEntries) != null) {
      return;
    }
    SimulatedTransport other = reachable();
    if (!forEntries) {
      lastDialNumber = transport.nextDial();
      seemsGone = other == null && isRefused();
      reportSuspectedExit();
    }
    if (other == null) {
      attempts++;
      redial(forEntries);
      return;
    }
    SimulatedConnection made = new SimulatedConnection(network, transport, other, forEntries);
    if (forEntries) {
      entries = made;
    } else {
      control = made;
    }
    network.register(made);
    other.accept(made);
    for (GroupId group : transport.groups()) {
      if (peers.hasPeer(group, peer)) {
        made.open(group);
      }
    }
  }

  /// Returns the transport at the current address if it is reachable and is the expected peer,
  /// otherwise null.
  private @Nullable SimulatedTransport reachable() {
    Integer targetSlot = slotToDial();
    if (targetSlot == null) {
      return null;
    }
    SimulatedTransport other = network.endpoint(targetSlot);
    boolean reached =
        other != null
            && targetSlot != transport.slot()
            && !network.refuses(targetSlot)
            && !network.isBlocked(transport.slot(), targetSlot)
            && !network.isBlocked(targetSlot, transport.slot())
            && other.local().cluster().equals(transport.local().cluster())
            && other.local().node().equals(peer);
    return reached ? other : null;
  }

  /// Returns whether the target machine actively refuses connections. A partitioned machine does
  /// not respond at all.
  private boolean isRefused() {
    Integer targetSlot = slotToDial();
    return targetSlot != null
        && !network.isBlocked(transport.slot(), targetSlot)
        && !network.isBlocked(targetSlot, transport.slot())
        && (network.endpoint(targetSlot) == null || network.refuses(targetSlot));
  }

  /// Tells the local node that the peer's process seems to have exited, unless an open connection
  /// from that peer suggests otherwise.
  private void reportSuspectedExit() {
    if (seemsGone && !closed && !transport.isDialledBy(peer)) {
      seemsGone = false;
      network.simulation().marks().hit(NetworkCoverage.PEER_SEEMS_GONE);
      transport.reportPeerExit(peer, lastDialNumber);
    }
  }

  /// Dials again after a jittered backoff.
  private void redial(boolean forEntries) {
    dialAfter(REDIAL_NANOS / 8 + network.random().nextLong(REDIAL_NANOS), forEntries);
  }

  boolean sendHostMessage(Payload payload) {
    if (control != null) {
      control.sendHostMessage(payload);
    }
    return control != null;
  }

  void open(GroupId group) {
    if (!peers.hasPeer(group, peer)) {
      return;
    }
    for (boolean forEntries : new boolean[] {false, true}) {
      SimulatedConnection connection = connection(forEntries);
      if (connection != null) {
        connection.open(group);
      }
    }
  }

  void forget(GroupId group) {
    for (boolean forEntries : new boolean[] {false, true}) {
      SimulatedConnection connection = connection(forEntries);
      if (connection != null) {
        connection.forget(transport, group);
      }
    }
  }

  /// Closes both connections because no group needs the peer any more.
  void close() {
    closed = true;
    Stream.of(control, entries)
        .filter(Objects::nonNull)
        .forEach(connection -> connection.closeBy(transport));
  }

  void lost(SimulatedConnection connection) {
    if (connection == control) {
      control = null;
      seemsGone = connection.wasReset();
      redial(false);
    } else if (connection == entries) {
      entries = null;
      redial(true);
    }
    reportSuspectedExit();
  }
}
