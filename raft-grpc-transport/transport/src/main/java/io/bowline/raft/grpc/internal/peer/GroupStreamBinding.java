package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import org.jspecify.annotations.Nullable;

/// The state of one Raft group on a stream between two nodes; many groups share a stream. Raft
/// messages flow only after the group's own handshake has accepted the remote replica. A group that
/// is closed and reopened gets a new binding, even on the same stream.
final class GroupStreamBinding implements GroupLink {
  final PeerStream stream;
  private final GroupId group;
  final int number;
  private volatile @Nullable Peer admitted;
  private boolean ended;

  /// The peer's latest message to start this group's handshake, saved in case the group opens here
  /// later. Used only on inbound streams. Guarded by the stream's `handlerLock`.
  HandshakeMessage.@Nullable Hello hello;

  /// The number by which the remote side's packets currently identify this group on the stream.
  volatile int remoteNumber;

  /// Whether this binding has been passed to the host's `TransportHandler`, which must then be
  /// notified when it closes. Guarded by the stream's `handlerLock`.
  boolean knownToHandler;

  /// Whether a handshake retry is already scheduled. Guarded by the stream's handler lock.
  boolean retryScheduled;

  /// Creates a binding, which carries no Raft messages until a handshake accepts the remote
  /// replica.
  ///
  /// @param number identifies the group in the packets that this side sends on the stream
  GroupStreamBinding(PeerStream stream, GroupId group, int number) {
    this.stream = stream;
    this.group = group;
    this.number = number;
  }

  @Override
  public GroupId group() {
    return group;
  }

  @Override
  public NodeId peer() {
    return stream.node().node();
  }

  @Override
  public boolean isDialled() {
    return stream.expectedPeer() != null;
  }

  @Override
  public boolean isForEntries() {
    return stream.kind != ConnectionKind.CONTROL;
  }

  @Override
  public String remote() {
    return stream.remote();
  }

  /// Returns the remote replica that the handshake accepted, or `null` if there is none.
  @Nullable Peer admitted() {
    return admitted;
  }

  @Override
  public void sendHandshake(HandshakeMessage handshake) {
    if (!handshake.group().equals(group)) {
      throw new IllegalArgumentException(
          "cannot send " + handshake + " on a link of group " + group);
    }
    synchronized (this) {
      if (ended) {
        return;
      }
    }
    stream.sendHandshake(new Packet.Handshake(number, handshake));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // compares identities
  public void admit(Peer peer) {
    if (!peer.id().equals(peer())) {
      throw new IllegalArgumentException(
          "the replica belongs to another node: cannot admit "
              + peer
              + " on a stream to "
              + peer());
    }
    GroupStreamBinding older;
    synchronized (this) {
      if (ended || stream.isEnded()) {
        return;
      }
      revokeAdmission();
      admitted = peer;
      older = stream.context.routes.put(route(peer), this);
    }
    if (older != null && older.stream != stream) {
      older.stream.reset(
          "replaced by a newer connection of replica " + peer + " of group " + group);
    }
  }

  @Override
  public void refuse(String reason) {
    revokeAdmission();
    synchronized (this) {
      if (ended) {
        return;
      }
    }
    stream.refuse(this, reason);
  }

  /// Stops Raft messages until a new handshake accepts a remote replica.
  synchronized void revokeAdmission() {
    Peer before = admitted;
    if (before != null) {
      admitted = null;
      stream.context.routes.remove(route(before), this);
    }
  }

  /// Permanently stops Raft and handshake messages on this binding.
  synchronized void end() {
    revokeAdmission();
    ended = true;
  }

  private TransportContext.Route route(Peer peer) {
    return new TransportContext.Route(group, peer, stream.kind, isDialled());
  }

  /// Closes the underlying stream, for all of its groups.
  void reset(String reason) {
    stream.reset(reason);
  }

  /// Queues a Raft message. Returns false if the handshake has not accepted the remote replica or
  /// the send queue is full.
  boolean send(Message message) {
    return admitted != null && stream.send(new Packet.Raft(number, message));
  }

  @Override
  public String toString() {
    return group + " with " + remote() + " (" + stream.kind + ")";
  }
}
