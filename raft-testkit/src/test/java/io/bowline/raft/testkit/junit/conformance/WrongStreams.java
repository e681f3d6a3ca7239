package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.GroupWord;
import io.bowline.raft.transport.LocalNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Faulty transports that each violate a rule about handshakes, peer identity or reconnecting. */
final class WrongStreams {
  private WrongStreams() {}

  static final class MixesNumbers extends LoopbackTransport {
    MixesNumbers(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void tell(LoopbackLink link, GroupWord word) {
      GroupWord told = word;
      if (word instanceof GroupWord.Answer a) {
        told = new GroupWord.Answer(a.group(), a.number() + 1, a.self(), a.remembered());
      }
      super.tell(link, told);
    }
  }

  static final class KnowsNoClusters extends LoopbackTransport {
    KnowsNoClusters(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    @Nullable String refusal(NodeId expected, LocalNode one, LocalNode other) {
      return expected.equals(other.node()) ? null : super.refusal(expected, one, other);
    }
  }

  static final class SaysNothing extends LoopbackTransport {
    SaysNothing(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean tellsRefusals() {
      return false;
    }
  }

  static final class TellsOneSide extends LoopbackTransport {
    TellsOneSide(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void refused(LoopbackLink link, String reason) {
      if (!link.isDialled()) {
        super.refused(link, reason);
      }
    }
  }

  static final class AsksOnce extends LoopbackTransport {
    AsksOnce(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean asksAgain(boolean notServed) {
      return notServed;
    }
  }

  static final class TalksToAnybody extends LoopbackTransport {
    TalksToAnybody(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    @Nullable String refusal(NodeId expected, LocalNode one, LocalNode other) {
      return super.refusal(other.node(), one, other);
    }
  }

  static final class KeepsGroups extends LoopbackTransport {
    KeepsGroups(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void closeGroup(GroupId group) {}
  }

  static final class DialsOnce extends LoopbackTransport {
    private final boolean redialsWhoHungUp;

    DialsOnce(LoopbackNet net, @Nullable String address, boolean redialsWhoHungUp) {
      super(net, address);
      this.redialsWhoHungUp = redialsWhoHungUp;
    }

    @Override
    boolean redials(LoopbackConnection ended) {
      return ended.wasCut() != redialsWhoHungUp;
    }
  }

  static final class OpensAllGates extends LoopbackTransport {
    OpensAllGates(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean gates() {
      return false;
    }
  }

  static final class GoesByName extends LoopbackTransport {
    GoesByName(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean leadsTo(LoopbackLink link, Peer to) {
      return link.admitted() != null && to.id().equals(link.peer());
    }
  }

  static final class KeepsOlder extends LoopbackTransport {
    KeepsOlder(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void admitted(LoopbackLink link, Peer peer) {}
  }

  static final class ResetsNobody extends LoopbackTransport {
    ResetsNobody(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {}
  }

  static final class ResetsByName extends LoopbackTransport {
    ResetsByName(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {
      super.reset(
          group,
          new Peer(peer.id(), TransportTestHost.directory(peer.id(), 1).incarnation()),
          reason);
    }
  }

  /**
   * Ignores Hello messages on connections whose peers tried to send before this transport opened
   * its first group.
   */
  static final class ForgetsHellos extends LoopbackTransport {
    private final long sendsAtStart = net.sends.get();
    private volatile @Nullable List<LoopbackConnection> forgotten;

    ForgetsHellos(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean asksAgain(boolean notServed) {
      return !notServed;
    }

    @Override
    public void openGroup(GroupId group) {
      if (forgotten == null) {
        forgotten = net.sends.get() > sendsAtStart ? List.copyOf(accepted) : List.of();
      }
      super.openGroup(group);
    }

    @Override
    boolean handsOver(LoopbackConnection connection) {
      List<LoopbackConnection> lost = forgotten;
      return lost == null || !lost.contains(connection);
    }
  }

  static final class KnowsOneAddress extends LoopbackTransport {
    KnowsOneAddress(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    String choose(List<String> addresses, int attempt) {
      return addresses.get(0);
    }
  }
}
