package io.bowline.raft.transport;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;

/// One Raft group's use of a network stream to a peer; several groups can share the stream. The
/// host runs an identity handshake over the link, and then either allows Raft messages on it or
/// refuses the peer.
///
/// The transport implements this interface, and passes the same instance in every event of the
/// link. Thread-safe and non-blocking; calls have no effect after the stream closes.
public interface GroupLink {
  /// Returns the group that this link carries.
  GroupId group();

  /// Returns the node ID that the other end announced.
  NodeId peer();

  /// Returns whether this host opened the stream. If so, it sends requests and receives replies on
  /// it.
  boolean isDialled();

  /// Returns true if the stream carries entries and snapshot chunks with their replies, and false
  /// if it carries votes and heartbeats.
  boolean isForEntries();

  /// Returns the remote address, for log messages.
  String remote();

  /// Sends a handshake message, even if the send queue is full. It must arrive in order and once.
  /// If it cannot be queued, close the stream.
  void sendHandshake(HandshakeMessage message);

  /// Allows the group's Raft messages on this link after a successful handshake, and attributes
  /// incoming ones to `peer`. Any older stream of the same kind that was admitted for that replica
  /// is closed, so that the side that opened it reconnects. Streams of replicas with the same node
  /// ID but another incarnation (data directory) are unaffected (identity.md rule 15).
  void admit(Peer peer);

  /// Refuses the group on this stream, and sends the reason to the peer after the handshake
  /// messages that are already queued. The initiator later gets [TransportHandler#opened] again, to
  /// retry on this stream or a new one.
  ///
  /// The transport may keep the stream open or close it. [TransportHandler#closed] follows at both
  /// ends only if it closes the stream or stops carrying the group.
  void refuse(String reason);
}
