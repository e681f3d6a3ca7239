package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One Raft group's endpoint on a simulated connection. Groups share the connection, but each
/// performs its own handshake.
final class SimulatedLink implements GroupLink {
  private final SimulatedConnection connection;
  private final GroupId group;
  private final boolean dialled;
  private @Nullable Incarnation localIncarnation;
  private @Nullable Peer admitted;
  private final List<Peer> everAdmitted = new ArrayList<>(1);
  private boolean opened;

  /// The opening of the local group that has last admitted a peer.
  private long opening;

  SimulatedLink(SimulatedConnection connection, GroupId group, boolean dialled) {
    this.connection = connection;
    this.group = group;
    this.dialled = dialled;
  }

  SimulatedConnection connection() {
    return connection;
  }

  private SimulatedTransport localTransport() {
    return dialled ? connection.dialer() : connection.acceptor();
  }

  SimulatedTransport remoteTransport() {
    return dialled ? connection.acceptor() : connection.dialer();
  }

  @Override
  public GroupId group() {
    return group;
  }

  @Override
  public NodeId peer() {
    return remoteTransport().local().node();
  }

  @Override
  public boolean isDialled() {
    return dialled;
  }

  @Override
  public boolean isForEntries() {
    return connection.isForEntries();
  }

  @Override
  public String remote() {
    return remoteTransport().address();
  }

  @Override
  public void sendHandshake(HandshakeMessage handshake) {
    if (handshake instanceof HandshakeMessage.Hello hello) {
      localIncarnation = hello.self().incarnation();
    } else if (handshake instanceof HandshakeMessage.Answer answer) {
      localIncarnation = answer.self().incarnation();
    }
    connection.sendHandshake(this, handshake);
  }

  @Override
  public void admit(Peer peer) {
    if (!connection.isBroken() && !localTransport().isClosed()) {
      admitted = peer;
      opening = localTransport().openingOf(group);
      if (!hasAdmitted(peer)) {
        everAdmitted.add(peer);
      }
      localTransport().admitted(this, peer);
    }
  }

  @Override
  public void refuse(String reason) {
    revokeAdmission();
    connection.refuse(this, reason);
  }

  /// Returns whether a handshake with this replica ever succeeded, in which case its delayed
  /// messages can still be delivered. A real transport never attributes a message to a replica that
  /// it has not admitted, such as one of an earlier group with the same name. A broken connection
  /// still delivers copies, but is not told when a group closes.
  boolean hasAdmitted(Peer peer) {
    return everAdmitted.contains(peer) && opening == localTransport().openingOf(group);
  }

  /// Returns the local data directory ID (incarnation) announced in the handshake, or null before
  /// then.
  @Nullable Incarnation localIncarnation() {
    return localIncarnation;
  }

  void opened() {
    opened = true;
  }

  /// Invalidates the completed handshake, so that no more messages are sent on this link.
  void revokeAdmission() {
    Peer peer = admitted;
    admitted = null;
    if (peer != null) {
      localTransport().removeRoute(this, peer);
    }
  }

  /// Closes the link and notifies the host once.
  void closed() {
    revokeAdmission();
    if (opened) {
      opened = false;
      localTransport().closed(this);
    }
  }
}
