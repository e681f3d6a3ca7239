package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/// Faulty transports that each violate a rule about host-to-host messages, which belong to no Raft
/// group.
final class FaultyHostMessageTransports {
  private FaultyHostMessageTransports() {}

  static final class ReportsWrongSender extends HostMessageLoopbackTransport {
    ReportsWrongSender(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    NodeId senderId(LoopbackConnection on) {
      return on.acceptor.node();
    }
  }

  static final class IgnoresRecipient extends HostMessageLoopbackTransport {
    IgnoresRecipient(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean routesTo(NodeId peer, LoopbackConnection connection) {
      return !connection.forEntries;
    }
  }

  static final class DropsLargeMessages extends HostMessageLoopbackTransport {
    DropsLargeMessages(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean sendHostMessage(NodeId to, Payload message) {
      return message.length() < 64 << 10 && super.sendHostMessage(to, message);
    }
  }

  static final class UsesReplicationStream extends HostMessageLoopbackTransport {
    UsesReplicationStream(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean routesTo(NodeId peer, LoopbackConnection connection) {
      return connection.forEntries && connection.acceptor.node().equals(peer);
    }
  }
}
