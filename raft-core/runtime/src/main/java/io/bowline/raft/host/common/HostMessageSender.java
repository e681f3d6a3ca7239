package io.bowline.raft.host.common;

import io.bowline.raft.model.NodeId;

/// Sends host messages to another host or to this one, without a delivery guarantee. Thread-safe
/// and non-blocking.
@FunctionalInterface
public interface HostMessageSender {
  /// Sends a message. Never delivers it on the calling thread.
  void send(NodeId to, HostMessage message);
}
