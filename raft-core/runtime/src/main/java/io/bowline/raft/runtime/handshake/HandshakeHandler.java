package io.bowline.raft.runtime.handshake;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;

/// Receives the transport's handshake events for one group, on any thread.
public interface HandshakeHandler {
  /// Called when a connection that this host opened to a peer is ready for the group's handshake.
  void onLinkOpened(GroupLink link);

  /// Called when a handshake message arrives.
  void onMessage(GroupLink link, HandshakeMessage message);

  /// Called when the peer refuses to exchange this group's messages over the connection.
  void onLinkRefused(GroupLink link, String reason);

  /// Called when the connection to the peer closes or stops carrying this group's messages.
  void onLinkClosed(GroupLink link);

  /// Called repeatedly while a peer is working on the replacement of its lost replicas.
  void onPeerRebuilding(NodeId peer);
}
