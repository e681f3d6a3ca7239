package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/** A loopback transport that also supports host messages. */
@SuppressWarnings("deprecation") // Checks that the kit accepts the former method names.
class WordyLoopback extends LoopbackTransport {
  WordyLoopback(LoopbackNet net, @Nullable String address) {
    super(net, address);
  }

  /** Returns whether host messages for the peer should use this connection. */
  boolean isWayTo(NodeId peer, LoopbackConnection connection) {
    return !connection.forEntries && connection.acceptor.node().equals(peer);
  }

  NodeId speaker(LoopbackConnection on) {
    return node();
  }

  @Override
  public boolean carriesWords() {
    return true;
  }

  @Override
  public boolean tell(NodeId to, Payload word) {
    for (LoopbackConnection one : dialed) {
      if (!one.isClosed() && isWayTo(to, one)) {
        one.tell(new LoopbackConnection.Word(speaker(one), word));
        return true;
      }
    }
    return false;
  }
}
