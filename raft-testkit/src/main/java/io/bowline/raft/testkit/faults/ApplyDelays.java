package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import java.util.Map;
import java.util.TreeMap;

/**
 * Measures how slow each slowed state machine really is. A slowed task waits first and then takes
 * all the entries that have arrived, so a replica with lucky timing applies them promptly.
 */
final class ApplyDelays {
  private final Cluster cluster;
  private final long batchNanos;

  /** When the commit index was first seen to have each value. */
  private final TreeMap<Long, Long> committedAt = new TreeMap<>();

  private final long[] applied;
  private final boolean[] wasLastBatchPrompt;

  ApplyDelays(Cluster cluster, long batchNanos) {
    this.cluster = cluster;
    this.batchNanos = batchNanos;
    this.applied = new long[cluster.size()];
    this.wasLastBatchPrompt = new boolean[cluster.size()];
    for (int slot = 0; slot < applied.length; slot++) {
      applied[slot] = cluster.node(slot).lastApplied();
    }
  }

  void sample() {
    committedAt.putIfAbsent(cluster.referenceLog().lastIndex(), cluster.simulation().now());
    for (int slot = 0; slot < applied.length; slot++) {
      long index = cluster.node(slot).lastApplied();
      if (index > applied[slot]) {
        wasLastBatchPrompt[slot] = !hasOverdueEntry(slot);
        applied[slot] = index;
      }
    }
  }

  /** Returns whether no entry since a replica's latest batch began has waited half a batch. */
  boolean isPrompt(int slot) {
    return wasLastBatchPrompt[slot] && !hasOverdueEntry(slot);
  }

  private boolean hasOverdueEntry(int slot) {
    Map.Entry<Long, Long> oldest = committedAt.higherEntry(applied[slot]);
    return oldest != null && cluster.simulation().now() - oldest.getValue() >= batchNanos / 2;
  }
}
