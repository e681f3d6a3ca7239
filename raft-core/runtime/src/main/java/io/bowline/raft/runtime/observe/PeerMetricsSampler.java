package io.bowline.raft.runtime.observe;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/// Publishes a leader's per-peer replication metrics at most four times a second, because building
/// the core's status can cost more than a loop iteration. When replication to a peer stops, its
/// metrics are reset to zero so that no stale lag remains. Those of a former member are removed.
///
/// Owned by the Raft stage.
public final class PeerMetricsSampler {
  private static final long SAMPLE_INTERVAL_NANOS = 250_000_000;

  private final NodeMetrics metrics;
  private final LongUnaryOperator bytesFrom;
  private Set<NodeId> publishedPeers = Set.of();
  private Set<NodeId> joiningPeers = Set.of();

  /// The peers that have been up to date at some time during this leadership.
  private final Set<Peer> caughtUp = new LinkedHashSet<>();

  /// The peers that have gauges, including those that were reset to zero.
  private final Set<NodeId> registeredPeers = new LinkedHashSet<>();

  private boolean hasSampled;
  private long lastSampleNanos;

  /// Creates the sampler. `bytesFrom` returns the size of the log from a given index onwards, which
  /// gives a peer's lag in bytes.
  public PeerMetricsSampler(NodeMetrics metrics, LongUnaryOperator bytesFrom) {
    this.bytesFrom = bytesFrom;
    this.metrics = metrics;
  }

  /// Samples the metrics if the interval has elapsed. Called after each loop iteration.
  public void sampleIfDue(long now, Supplier<CoreStatus> core) {
    if (!hasSampled || now - lastSampleNanos >= SAMPLE_INTERVAL_NANOS) {
      hasSampled = true;
      lastSampleNanos = now;
      publish(core.get());
    }
  }

  /// Publishes which peers are new learners, whose lag is expected and must raise no alert.
  private void publishJoining(CoreStatus core) {
    caughtUp.retainAll(core.peers().stream().map(CoreStatus.Replication::to).toList());
    Set<NodeId> joining = new LinkedHashSet<>();
    for (CoreStatus.Replication peer : core.peers()) {
      Member member = core.effective().member(peer.to());
      if (peer.problem() == null) {
        caughtUp.add(peer.to());
      } else if (peer.problem() != ServingProblem.UNREACHABLE
          && member != null
          && !member.role().votes()
          && !caughtUp.contains(peer.to())) {
        joining.add(member.id());
        metrics.setPeerJoining(member.id(), true);
      }
    }
    joiningPeers.stream()
        .filter(peer -> !joining.contains(peer))
        .forEach(peer -> metrics.setPeerJoining(peer, false));
    joiningPeers = joining;
  }

  private void publish(CoreStatus core) {
    publishJoining(core);
    Set<NodeId> peers = new LinkedHashSet<>();
    for (CoreStatus.Replication to : core.peers()) {
      NodeId peer = to.to().id();
      peers.add(peer);
      long lag = Math.max(0, core.last().index() - to.matchIndex());
      long lagBytes = lag == 0 ? 0 : bytesFrom.applyAsLong(to.matchIndex() + 1);
      metrics.setPeerProgress(peer, lag, lagBytes, to.inflightBytes(), stateCode(to.state()));
    }
    for (NodeId peer : publishedPeers) {
      if (!peers.contains(peer)) {
        metrics.setPeerProgress(peer, 0, 0, 0, 0);
      }
    }
    publishedPeers = peers;
    registeredPeers.addAll(peers);
    for (NodeId peer : List.copyOf(registeredPeers)) {
      if (core.effective().member(peer) == null) {
        registeredPeers.remove(peer);
        metrics.removePeer(peer);
      }
    }
  }

  private static long stateCode(String state) {
    return switch (state) {
      case "probe" -> 1;
      case "replicate" -> 2;
      case "snapshot" -> 3;
      default -> throw new AssertionError("no metric value for replication state " + state);
    };
  }
}
