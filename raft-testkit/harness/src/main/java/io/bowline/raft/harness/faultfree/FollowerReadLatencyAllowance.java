package io.bowline.raft.harness.faultfree;

import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.cluster.Cluster;

/// Decides whether a read may be slow even though no faults are injected. A client can prefer a
/// particular node for its reads, and must then wait if that node is lagging or unhealthy.
final class FollowerReadLatencyAllowance {
  private final Cluster cluster;

  FollowerReadLatencyAllowance(Cluster cluster) {
    this.cluster = cluster;
  }

  /// Returns whether the client prefers to read from a node that is exempt from the fault-free
  /// checks. Its reads may then be slow, because that node may still be catching up or the client
  /// may have to switch nodes.
  boolean readsFromNonParticipant(int slot) {
    int node = preferredSlot(slot);
    return node >= 0 && !cluster.faultFreePhases().participates(node);
  }

  /// Returns the size of the committed entries that the node from which this client reads has not
  /// yet applied. A read must wait for these entries, even though the calls that proposed them have
  /// completed.
  long lagBytes(int slot) {
    int node = preferredSlot(slot);
    if (node < 0) {
      return 0;
    }
    ProtocolChecks protocol = cluster.protocol();
    return cluster
        .wire()
        .bytesBetween(protocol.node(node).hints().applied(), protocol.commitIndex());
  }

  /// Returns the machine number of the node from which this caller prefers to read, or a negative
  /// value if it reads from the leader.
  private int preferredSlot(int slot) {
    return slot < cluster.size()
        ? slot
        : cluster.clients().get(slot - cluster.size()).preferredReadSlot();
  }
}
