package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.testkit.simulation.Event;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a node's two outgoing connections to a peer, one for control messages and one for
 * entries, and redials when either breaks.
 */
final class PeerDialer {
  private static final long REDIAL_NANOS = SimulatedTransport.REDIAL_NANOS;

  private final SimulatedTransport own;
  private final SimulatedNetwork network;
  private final AddressBook peers;
  private final NodeId peer;
  private @Nullable SimulatedConnection control;
  private @Nullable SimulatedConnection entries;
  private int attempts;
  private boolean hasHungUp;

  /** The sequence number of the latest attempt to open the control connection. */
  private long dialled;

  /**
   * Whether the peer reset or refused the control connection and the host has not been notified
   * yet.
   */
  private boolean seemsGone;

  PeerDialer(SimulatedTransport own, SimulatedNetwork network, NodeId peer) {
    this.own = own;
    this.network = network;
    this.peers = own.book();
    this.peer = peer;
    dialAfter(0, false);
    dialAfter(0, true);
  }

  private @Nullable SimulatedConnection connection(boolean forEntries) {
    return forEntries ? entries : control;
  }

  /**
   * Returns the slot to dial, or null if unknown. Each failed attempt moves on to the next address.
   */
  private @Nullable Integer slotToDial() {
    List<String> places = peers.of(peer);
    return places.isEmpty() ? null : network.slotOf(places.get(attempts % places.size()));
  }

  private void dialAfter(long backoff, boolean forEntries) {
    Integer there = slotToDial();
    long delay = there == null || there == own.slot() ? 0 : network.delay(own.slot(), there);
    network
        .simulation()
        .at(
            // Cap the delay, because a slow path may recover in the meantime.
            network.simulation().now() + backoff + Math.min(delay, REDIAL_NANOS),
            new Event(Event.Kind.CONNECTION, own.life()) {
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
    if (hasHungUp || own.isGone() || connection(forEntries) != null) {
      return;
    }
    SimulatedTransport other = reachable();
    if (!forEntries) {
      dialled = own.nextDial();
      seemsGone = other == null && isRefused();
      hint();
    }
    if (other == null) {
      attempts++;
      redial(forEntries);
      return;
    }
    SimulatedConnection made = new SimulatedConnection(network, own, other, forEntries);
    if (forEntries) {
      entries = made;
    } else {
      control = made;
    }
    network.made(made);
    other.accept(made);
    for (GroupId group : own.groups()) {
      if (peers.wants(group, peer)) {
        made.open(group);
      }
    }
  }

  /**
   * Returns the transport at the current address if it is reachable and is the expected peer,
   * otherwise null.
   */
  private @Nullable SimulatedTransport reachable() {
    Integer there = slotToDial();
    if (there == null) {
      return null;
    }
    SimulatedTransport other = network.endpoint(there);
    boolean reached =
        there != null
            && other != null
            && there != own.slot()
            && !network.refuses(there)
            && !network.isBlocked(own.slot(), there)
            && !network.isBlocked(there, own.slot())
            && other.local().cluster().equals(own.local().cluster())
            && other.local().node().equals(peer);
    return reached ? other : null;
  }

  /**
   * Returns whether the target machine actively refuses connections. A partitioned machine does not
   * respond at all.
   */
  private boolean isRefused() {
    Integer there = slotToDial();
    return there != null
        && !network.isBlocked(own.slot(), there)
        && !network.isBlocked(there, own.slot())
        && (network.endpoint(there) == null || network.refuses(there));
  }

  /** Reports a suspected peer exit, unless a connection dialled by that peer is still open. */
  private void hint() {
    if (seemsGone && !hasHungUp && !own.isDialledBy(peer)) {
      seemsGone = false;
      network.simulation().marks().hit(NetworkCoverage.PEER_SEEMS_GONE);
      own.gone(peer, dialled);
    }
  }

  /** Dials again after a jittered backoff. */
  private void redial(boolean forEntries) {
    dialAfter(REDIAL_NANOS / 8 + network.random().nextLong(REDIAL_NANOS), forEntries);
  }

  boolean tell(Payload word) {
    if (control != null) {
      control.tell(word);
    }
    return control != null;
  }

  void open(GroupId group) {
    if (!peers.wants(group, peer)) {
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
        connection.forget(own, group);
      }
    }
  }

  /** Closes both connections because no group needs the peer any more. */
  void hangUp() {
    hasHungUp = true;
    Stream.of(control, entries)
        .filter(Objects::nonNull)
        .forEach(connection -> connection.closeBy(own));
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
    hint();
  }
}
