package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.ProtocolChecks;

/** The state of the node that a machine reads from, as far as it excuses a slow read in calm. */
final class PreferredReadNodeState {
  private final Cluster cluster;

  PreferredReadNodeState(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * A node that is added in calm catches up first; a client may have to give its nearest one up.
   */
  boolean asksAnOutsider(int slot) {
    int node = nearest(slot);
    return node >= 0 && !cluster.calm().takesPart(node);
  }

  /**
   * Of the entries that are committed and that the node has not applied. The others commit without
   * it, so their calls have ended; and yet the read waits for them.
   */
  long lagBytes(int slot) {
    int node = nearest(slot);
    if (node < 0) {
      return 0;
    }
    ProtocolChecks protocol = cluster.protocol();
    return cluster
        .wire()
        .bytesBetween(protocol.node(node).hints().applied(), protocol.commitIndex());
  }

  /** Negative if it reads from whoever leads. */
  private int nearest(int slot) {
    return slot < cluster.size() ? slot : cluster.clients().get(slot - cluster.size()).nearest();
  }
}
