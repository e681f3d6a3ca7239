package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Faulty transports that each violate a rule about handshakes, peer identity or reconnecting.
final class FaultyConnectionTransports {
  private FaultyConnectionTransports() {}

  static final class AltersHandshakeNumber extends LoopbackTransport {
    AltersHandshakeNumber(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliverHandshake(LoopbackLink link, HandshakeMessage word) {
      HandshakeMessage delivered = word;
      if (word instanceof HandshakeMessage.Answer a) {
        delivered =
            new HandshakeMessage.Answer(a.group(), a.number() + 1, a.self(), false, a.remembered());
      }
      super.deliverHandshake(link, delivered);
    }
  }

  static final class LosesRememberedBootId extends LoopbackTransport {
    LosesRememberedBootId(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliverHandshake(LoopbackLink link, HandshakeMessage word) {
      super.deliverHandshake(
          link,
          word instanceof HandshakeMessage.Confirm
              ? new HandshakeMessage.Confirm(word.group(), word.number(), null)
              : word);
    }
  }

  static final class IgnoresClusterId extends LoopbackTransport {
    IgnoresClusterId(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    @Nullable String refusal(NodeId expected, LocalNode one, LocalNode other) {
      return expected.equals(other.node()) ? null : super.refusal(expected, one, other);
    }
  }

  static final class DoesNotLogRefusals extends LoopbackTransport {
    DoesNotLogRefusals(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean logsRefusals() {
      return false;
    }
  }

  static final class DoesNotLogDialerRefusals extends LoopbackTransport {
    DoesNotLogDialerRefusals(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void refused(LoopbackLink link, String reason) {
      if (!link.isDialled()) {
        super.refused(link, reason);
      }
    }
  }

  static final class NeverRetriesHandshake extends LoopbackTransport {
    NeverRetriesHandshake(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean retriesRefusedLink(boolean notServed) {
      return notServed;
    }
  }

  static final class IgnoresNodeId extends LoopbackTransport {
    IgnoresNodeId(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    @Nullable String refusal(NodeId expected, LocalNode one, LocalNode other) {
      return super.refusal(other.node(), one, other);
    }
  }

  static final class IgnoresCloseGroup extends LoopbackTransport {
    IgnoresCloseGroup(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void closeGroup(GroupId group) {}
  }

  static final class DialsOnce extends LoopbackTransport {
    private final boolean redialsAfterCleanClose;

    DialsOnce(LoopbackNet net, @Nullable String address, boolean redialsAfterCleanClose) {
      super(net, address);
      this.redialsAfterCleanClose = redialsAfterCleanClose;
    }

    @Override
    boolean redials(LoopbackConnection ended) {
      return ended.wasCut() != redialsAfterCleanClose;
    }
  }

  static final class StopsDialling extends LoopbackTransport {
    private static final long MAX_ABSENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Map<String, Long> absentSince = new ConcurrentHashMap<>();

    StopsDialling(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    String chooseAddress(List<String> addresses, int attempt) {
      String chosen = super.chooseAddress(addresses, attempt);
      long now = System.nanoTime();
      if (net.resolve(chosen) == null) {
        absentSince.putIfAbsent(chosen, now);
      }
      return now - absentSince.getOrDefault(chosen, now) > MAX_ABSENCE_NANOS ? "nowhere" : chosen;
    }
  }

  static final class TakesOpenConnectionForAnswer extends LoopbackTransport {
    TakesOpenConnectionForAnswer(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean isAnsweredBy(NodeId peer) {
      return dialed.stream()
          .anyMatch(one -> !one.forEntries && !one.isClosed() && one.acceptor.node().equals(peer));
    }
  }

  static final class SkipsAdmissionCheck extends LoopbackTransport {
    SkipsAdmissionCheck(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean requiresAdmission() {
      return false;
    }
  }

  static final class RoutesByNodeIdOnly extends LoopbackTransport {
    RoutesByNodeIdOnly(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean leadsTo(LoopbackLink link, Peer to) {
      return link.admitted() != null && to.id().equals(link.peer());
    }
  }

  static final class KeepsOldStream extends LoopbackTransport {
    KeepsOldStream(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void admitted(LoopbackLink link, Peer peer) {}
  }

  static final class AdmitsOnClosedStream extends LoopbackTransport {
    AdmitsOnClosedStream(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean admitsOnClosedStream() {
      return true;
    }
  }

  static final class DropsHandshakesWhenFull extends LoopbackTransport {
    DropsHandshakesWhenFull(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean dropsHandshakesWhenFull() {
      return true;
    }
  }

  static final class KeepsOldAddress extends LoopbackTransport {
    private final Map<NodeId, List<String>> first = new ConcurrentHashMap<>();

    KeepsOldAddress(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
      Map<NodeId, List<String>> kept = new HashMap<>(addresses);
      kept.replaceAll((peer, latest) -> first.computeIfAbsent(peer, _ -> latest));
      super.peers(group, kept);
    }
  }

  static final class IgnoresReset extends LoopbackTransport {
    IgnoresReset(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {}
  }

  static final class ResetsByNodeIdOnly extends LoopbackTransport {
    ResetsByNodeIdOnly(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {
      super.reset(
          group,
          new Peer(peer.id(), TransportTestHost.replicaState(peer.id(), 1).incarnation()),
          reason);
    }
  }

  /// A faulty transport that never answers a peer that connected too early. It ignores handshake
  /// requests on connections whose peers tried to send before this transport opened its first
  /// group.
  static final class ForgetsHellos extends LoopbackTransport {
    private final long sendsAtStart = net.sends.get();
    private volatile @Nullable List<LoopbackConnection> forgotten;

    ForgetsHellos(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean retriesRefusedLink(boolean notServed) {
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
    boolean deliversHello(LoopbackConnection connection) {
      List<LoopbackConnection> lost = forgotten;
      return lost == null || !lost.contains(connection);
    }
  }

  static final class NeverTimesOutDial extends LoopbackTransport {
    NeverTimesOutDial(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean timesOutDials() {
      return false;
    }
  }

  static final class SharesPeersBetweenGroups extends LoopbackTransport {
    private final Set<GroupId> known = ConcurrentHashMap.newKeySet();

    SharesPeersBetweenGroups(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
      known.add(group);
      known.forEach(each -> super.peers(each, addresses));
    }
  }

  static final class DialsFirstAddressOnly extends LoopbackTransport {
    DialsFirstAddressOnly(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    String chooseAddress(List<String> addresses, int attempt) {
      return addresses.getFirst();
    }
  }
}
