package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.engine.Marks;

/// Counts rare combinations of crashes, such as the loss of a quorum, for the simulator's coverage
/// report.
public final class CrashCoverageRecorder {
  private final Cluster cluster;
  private long diskOperationCrashes;

  CrashCoverageRecorder(Cluster cluster) {
    this.cluster = cluster;
  }

  /// Records the end of a node's process and whether a quorum is still running.
  void nodeDied(int slot) {
    Marks marks = cluster.simulation().marks();
    if (cluster.leaderSlot() == slot) {
      marks.leaderDiedAt = cluster.simulation().now();
      recordLeaderAndClientCrash(marks);
    }
    int up = 0;
    for (SimulatedNode node : cluster.nodes()) {
      up += node.isUp() ? 1 : 0;
    }
    marks.hitIf(
        !cluster.protocol().bootstrap().isQuorum(other -> cluster.node(other).isUp()),
        NodeCoverage.QUORUM_DOWN);
    marks.hitIf(up == 0, NodeCoverage.ALL_DOWN);
  }

  void recordDiskOperationCrash() {
    diskOperationCrashes++;
  }

  /// Returns how many processes crashed during a disk operation.
  public long diskOperationCrashes() {
    return diskOperationCrashes;
  }

  /// Records the crash of a client process.
  public void clientDied() {
    Marks marks = cluster.simulation().marks();
    marks.clientDiedAt = cluster.simulation().now();
    recordLeaderAndClientCrash(marks);
  }

  private static void recordLeaderAndClientCrash(Marks marks) {
    boolean both = marks.leaderDiedAt != Long.MIN_VALUE && marks.clientDiedAt != Long.MIN_VALUE;
    boolean close = Math.abs(marks.leaderDiedAt - marks.clientDiedAt) < 1_000_000_000L;
    marks.hitIf(both && close, NodeCoverage.CLIENT_AND_LEADER_CRASHED);
  }
}
