package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Set;
import java.util.TreeSet;

/// Keeps a node out of replication until it needs a snapshot. Meanwhile the leader is made to write
/// entries and compact its log past the node's last index.
final class LaggingFollowerScenario {
  private static final long POLL_NANOS = 100_000_000;

  /// How long the scenario waits for the leader to compact its log before giving up. A stalled
  /// group or a full disk can prevent compaction indefinitely.
  private static final long TIMEOUT_NANOS = 10_000_000_000L;

  private final Cluster cluster;
  private final int slot;
  private final boolean isDown;
  private final Runnable rejoin;
  private final long endsAt;

  private LaggingFollowerScenario(Cluster cluster, int slot, boolean isDown, Runnable rejoin) {
    this.cluster = cluster;
    this.slot = slot;
    this.isDown = isDown;
    this.rejoin = rejoin;
    this.endsAt = cluster.simulation().now() + TIMEOUT_NANOS;
  }

  /// Returns whether the scenario can start: the node is a member, the running nodes form a quorum
  /// without it, and no other such scenario is in progress.
  private static boolean isPossible(Cluster cluster, int slot) {
    return cluster.nodes().stream().noneMatch(node -> node.diskCrash().awaitsTransfer())
        && !cluster.protocol().bootstrap().isNonMember(slot)
        && cluster
            .protocol()
            .bootstrap()
            .isQuorum(other -> other != slot && cluster.node(other).isUp());
  }

  /// Crashes the node if the group can spare it. The scenario ends early if something else restarts
  /// the node.
  ///
  /// @param armFault sets up the fault for the coming snapshot transfer
  /// @return a no-op, because the scenario ends itself once the node needs a snapshot
  static Runnable startByCrash(Cluster cluster, int slot, Runnable armFault) {
    if (isPossible(cluster, slot)) {
      armFault.run();
      cluster.crash(slot);
      new LaggingFollowerScenario(cluster, slot, true, () -> cluster.restart(slot)).schedulePoll();
    }
    return () -> {};
  }

  /// Like [#startByCrash], but blocks the node's incoming messages, and optionally its outgoing
  /// ones, instead of crashing it.
  static Runnable startByPartition(Cluster cluster, int slot, boolean canSend, Runnable armFault) {
    if (isPossible(cluster, slot)) {
      armFault.run();
      TreeSet<NodeId> alone = new TreeSet<>(Set.of(cluster.id(slot)));
      Runnable join = new NetworkFault.Partition(alone, !canSend, true).strike(cluster);
      new LaggingFollowerScenario(cluster, slot, false, join).schedulePoll();
    }
    return () -> {};
  }

  private void schedulePoll() {
    Simulation simulation = cluster.simulation();
    simulation.world(simulation.now() + POLL_NANOS, slot, "is it left behind", this::poll);
  }

  private void poll() {
    if (cluster.isHealed() || (isDown && cluster.node(slot).isUp())) {
      cluster.disarmCrash(slot);
      // Abandon the scenario, because all faults have ended or something else restarted the node.
      return;
    }
    int leader = cluster.leaderSlot();
    long last = cluster.protocol().node(slot).durable().log().last();
    if (leader >= 0 && cluster.protocol().retainedLogs().compactedIndex(leader) > last) {
      rejoin.run();
    } else if (cluster.simulation().now() > endsAt) {
      cluster.disarmCrash(slot);
      rejoin.run();
    } else {
      if (leader >= 0 && !cluster.faultFreePhases().faultsSuppressed()) {
        cluster.node(leader).triggerCompaction();
      }
      schedulePoll();
    }
  }
}
