package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/// An in-process test transport that also carries host-to-host messages, which belong to no Raft
/// group.
class HostMessageLoopbackTransport extends LoopbackTransport {
  HostMessageLoopbackTransport(LoopbackNet net, @Nullable String address) {
    super(net, address);
  }

  /// Returns whether host messages for the peer should use this connection.
  boolean routesTo(NodeId peer, LoopbackConnection connection) {
    return !connection.forEntries && connection.acceptor.node().equals(peer);
  }

  NodeId senderId(LoopbackConnection on) {
    return node();
  }

  @Override
  public boolean supportsHostMessages() {
    return true;
  }

  @Override
  public boolean sendHostMessage(NodeId to, Payload message) {
    for (LoopbackConnection one : dialed) {
      if (!one.isClosed() && routesTo(to, one)) {
        one.sendHostMessage(new LoopbackConnection.HostMessage(senderId(one), message));
        return true;
      }
    }
    return false;
  }
}
