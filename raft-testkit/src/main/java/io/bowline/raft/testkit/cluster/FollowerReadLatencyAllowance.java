package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.ProtocolChecks;

/**
 * Determines whether the state of a caller's preferred read node justifies a slow read in a
 * fault-free phase.
 */
final class FollowerReadLatencyAllowance {
  private final Cluster cluster;

  FollowerReadLatencyAllowance(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Returns whether the preferred node is excluded from the phase. It may still be catching up, or
   * the client may have to switch nodes.
   */
  boolean readsFromNonParticipant(int slot) {
    int node = preferredSlot(slot);
    return node >= 0 && !cluster.faultFreePhases().participates(node);
  }

  /**
   * Returns the size of the committed entries that the preferred node has not applied. A read waits
   * for them even though their calls have completed.
   */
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

  /** Returns the preferred node's slot, or a negative value if the caller reads from the leader. */
  private int preferredSlot(int slot) {
    return slot < cluster.size()
        ? slot
        : cluster.clients().get(slot - cluster.size()).preferredReadSlot();
  }
}
