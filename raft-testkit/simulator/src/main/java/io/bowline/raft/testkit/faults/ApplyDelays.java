package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import java.util.Map;
import java.util.TreeMap;

/// Measures how slow each slowed state machine really is. A slowed task waits first and then takes
/// all the entries that have arrived, so a replica with lucky timing applies them promptly.
final class ApplyDelays {
  /// An entry may wait 1.2 election timeouts, and the leader samples only at heartbeats.
  private static final long TOLERATED_NANOS = 1_600_000_000L;

  private final Cluster cluster;
  private final long overdueNanos;

  /// When the commit index was first seen to have each value.
  private final TreeMap<Long, Long> committedAt = new TreeMap<>();

  private final long[] applied;
  private final boolean[] wasLastBatchPrompt;

  ApplyDelays(Cluster cluster, long batchNanos) {
    this.cluster = cluster;
    this.overdueNanos = Math.max(TOLERATED_NANOS, batchNanos / 2);
    this.applied = new long[cluster.size()];
    this.wasLastBatchPrompt = new boolean[cluster.size()];
    for (int slot = 0; slot < applied.length; slot++) {
      applied[slot] = appliedIndex(slot);
    }
  }

  void sample() {
    committedAt.putIfAbsent(cluster.protocol().commitIndex(), cluster.simulation().now());
    for (int slot = 0; slot < applied.length; slot++) {
      long index = appliedIndex(slot);
      if (index > applied[slot]) {
        wasLastBatchPrompt[slot] = !hasOverdueEntry(slot);
        applied[slot] = index;
      }
    }
  }

  /// Returns whether a replica's latest batch came in time, and no later entry is overdue.
  boolean isPrompt(int slot) {
    return wasLastBatchPrompt[slot] && !hasOverdueEntry(slot);
  }

  /// Includes the entries that never reach the state machine, as the commit index does.
  private long appliedIndex(int slot) {
    return cluster.protocol().applied().latest(slot);
  }

  private boolean hasOverdueEntry(int slot) {
    Map.Entry<Long, Long> oldest = committedAt.higherEntry(applied[slot]);
    return oldest != null && cluster.simulation().now() - oldest.getValue() >= overdueNanos;
  }
}
