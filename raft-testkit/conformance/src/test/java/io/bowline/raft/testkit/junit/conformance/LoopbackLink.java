package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import org.jspecify.annotations.Nullable;

/// One end of a loopback connection, for one group.
final class LoopbackLink implements GroupLink {
  final LoopbackConnection connection;
  private final boolean isDialled;
  private final GroupId group;

  /// The latest handshake request from the side that opened the connection. Set only on the
  /// accepting side.
  volatile HandshakeMessage.@Nullable Hello hello;

  /// Whether the transport handler has been notified of this link.
  volatile boolean handlerNotified;

  /// The iteration of the transport's connect loop in which the handshake was rejected, used to
  /// time the retry. It is 0 if no retry is pending.
  volatile int refusedAtTick;

  private volatile @Nullable Peer admitted;

  LoopbackLink(LoopbackConnection connection, boolean isDialled, GroupId group) {
    this.connection = connection;
    this.isDialled = isDialled;
    this.group = group;
  }

  LoopbackTransport owner() {
    return isDialled ? connection.dialer : connection.acceptor;
  }

  @Override
  public GroupId group() {
    return group;
  }

  @Override
  public NodeId peer() {
    return connection.other(owner()).node();
  }

  @Override
  public boolean isDialled() {
    return isDialled;
  }

  @Override
  public boolean isForEntries() {
    return connection.forEntries;
  }

  @Override
  public String remote() {
    return connection.other(owner()).address();
  }

  @Override
  public void sendHandshake(HandshakeMessage word) {
    connection.sendHandshake(isDialled, word);
  }

  @Override
  public void admit(Peer peer) {
    if (!connection.isClosed() || owner().admitsOnClosedStream()) {
      admitted = peer;
      owner().admitted(this, peer);
    }
  }

  @Override
  public void refuse(String reason) {
    revokeAdmission();
    owner().refused(this, reason);
    connection.refuse(isDialled, group, new LoopbackConnection.Refusal(reason, false));
  }

  @Nullable Peer admitted() {
    return connection.isClosed() ? null : admitted;
  }

  void revokeAdmission() {
    admitted = null;
  }

  @Override
  public String toString() {
    return group + (isDialled ? " to " : " from ") + peer() + (isForEntries() ? ", entries" : "");
  }
}
