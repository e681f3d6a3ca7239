package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/** Faulty transports that each violate a rule about host messages. */
@SuppressWarnings("deprecation") // Checks that the kit accepts the former method names.
final class WrongWords {
  private WrongWords() {}

  static final class UnderTheWrongName extends WordyLoopback {
    UnderTheWrongName(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    NodeId speaker(LoopbackConnection on) {
      return on.acceptor.node();
    }
  }

  static final class TellsAnybody extends WordyLoopback {
    TellsAnybody(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean isWayTo(NodeId peer, LoopbackConnection connection) {
      return !connection.forEntries;
    }
  }

  static final class ShortOnly extends WordyLoopback {
    ShortOnly(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean tell(NodeId to, Payload word) {
      return word.length() < 64 << 10 && super.tell(to, word);
    }
  }

  static final class BehindEntries extends WordyLoopback {
    BehindEntries(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean isWayTo(NodeId peer, LoopbackConnection connection) {
      return connection.forEntries && connection.acceptor.node().equals(peer);
    }
  }
}
