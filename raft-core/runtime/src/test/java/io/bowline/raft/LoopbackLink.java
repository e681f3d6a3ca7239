package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import org.jspecify.annotations.Nullable;

/// One end of a [LoopbackNetwork] connection. Each connection carries a single group.
final class LoopbackLink implements GroupLink {
  private final GroupId group;
  private final LoopbackNetwork.Endpoint localEndpoint;
  private final LoopbackNetwork.Endpoint remoteEndpoint;
  private final boolean dialled;
  private final boolean forEntries;
  private volatile @Nullable LoopbackLink remoteEnd;
  private volatile @Nullable Incarnation localIncarnation;
  private volatile @Nullable Peer admitted;

  private LoopbackLink(
      GroupId group,
      LoopbackNetwork.Endpoint localEndpoint,
      LoopbackNetwork.Endpoint remoteEndpoint,
      boolean dialled,
      boolean forEntries) {
    this.group = group;
    this.localEndpoint = localEndpoint;
    this.remoteEndpoint = remoteEndpoint;
    this.dialled = dialled;
    this.forEntries = forEntries;
  }

  /// Creates both ends of a connection and returns the initiator's end.
  static LoopbackLink dial(
      GroupId group,
      LoopbackNetwork.Endpoint from,
      LoopbackNetwork.Endpoint to,
      boolean forEntries) {
    LoopbackLink near = new LoopbackLink(group, from, to, true, forEntries);
    LoopbackLink other = new LoopbackLink(group, to, from, false, forEntries);
    near.remoteEnd = other;
    other.remoteEnd = near;
    from.add(near);
    to.add(other);
    return near;
  }

  LoopbackNetwork.Endpoint remoteEndpoint() {
    return remoteEndpoint;
  }

  LoopbackLink remoteEnd() {
    LoopbackLink other = remoteEnd;
    if (other == null) {
      throw new IllegalStateException("the link has no remote end");
    }
    return other;
  }

  @Override
  public GroupId group() {
    return group;
  }

  @Override
  public NodeId peer() {
    return remoteEndpoint.node();
  }

  @Override
  public boolean isDialled() {
    return dialled;
  }

  @Override
  public boolean isForEntries() {
    return forEntries;
  }

  @Override
  public String remote() {
    return remoteEndpoint.address();
  }

  @Override
  public void sendHandshake(HandshakeMessage message) {
    if (message instanceof HandshakeMessage.Hello hello) {
      localIncarnation = hello.self().incarnation();
    } else if (message instanceof HandshakeMessage.Answer answer) {
      localIncarnation = answer.self().incarnation();
    }
    if (!localEndpoint.isCutFrom(remoteEndpoint)) {
      remoteEndpoint.deliver(
          () -> remoteEndpoint.handler().handshakeReceived(remoteEnd(), message));
    }
  }

  @Override
  public void admit(Peer peer) {
    admitted = peer;
    localEndpoint.admitted(this, peer);
  }

  @Override
  public void refuse(String reason) {
    admitted = null;
    remoteEndpoint.deliver(() -> remoteEndpoint.handler().refused(remoteEnd(), reason));
    (dialled ? localEndpoint : remoteEndpoint).retryHandshake(dialled ? this : remoteEnd());
  }

  boolean send(Message message) {
    Incarnation sender = localIncarnation;
    if (sender == null || localEndpoint.isCutFrom(remoteEndpoint)) {
      return false;
    }
    Peer from = new Peer(localEndpoint.node(), sender);
    remoteEndpoint.deliver(() -> {
      if (remoteEnd().admitted != null) {
        remoteEndpoint.handler().received(group, from, message);
      }
    });
    return true;
  }
}
