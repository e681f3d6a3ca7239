package io.bowline.raft.harness.faultfree;

import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import java.util.Locale;

/// Latency limits for calls during a fault-free phase, derived from the run's settings. They allow
/// for message delays, fsyncs, scheduling delays, apply time and queued data. They exclude election
/// timeouts, heartbeats and backoff, so a call that waits for one of those fails the check.
///
/// @param fsyncNanos mean fsync time of the slowest disk
/// @param stageNanos largest mean scheduling delay of a stage
/// @param applyNanos mean batch time of the slowest state machine
/// @param batchBytes smallest batch or send window size
record FaultFreeLatencyBound(long fsyncNanos, long stageNanos, long applyNanos, long batchBytes) {
  private static final long MILLI = 1_000_000L;

  static FaultFreeLatencyBound of(ClusterSettings settings) {
    long force = 0;
    long stage = 0;
    long apply = 0;
    long batch = Long.MAX_VALUE;
    for (NodeSettings node : settings.nodes()) {
      force = Math.max(force, node.fsyncNanos());
      stage = Math.max(stage, node.stageNanos());
      apply = Math.max(apply, node.applyNanos());
      batch = Math.min(batch, Math.min(node.maxBatchBytes(), node.maxInflightBytes()));
    }
    return new FaultFreeLatencyBound(force, stage, apply, batch);
  }

  /// Estimates the time to replicate the given number of queued bytes. Each batch needs a network
  /// round trip, an fsync on the leader and an fsync on the follower.
  private long queueingNanos(long bytes) {
    return bytes / batchBytes * (2 * MILLI + 3 * fsyncNanos + 4 * stageNanos + applyNanos);
  }

  /// Returns the limit for any single call. Fsync and scheduling delays are exponentially
  /// distributed; the chance that one call totals 30 times their mean is about 1 in 10^11.
  long maxNanos(long bytes) {
    return 15 * MILLI + 30 * (fsyncNanos + stageNanos) + 12 * applyNanos + 3 * queueingNanos(bytes);
  }

  /// Returns the limit for the median call latency. A call may wait for three fsyncs: one already
  /// running, the leader's and a follower's. That allowance is tripled, because one slow fsync can
  /// delay several calls and so shift the median.
  long medianNanos(long bytes) {
    return 5 * MILLI + 9 * (fsyncNanos + stageNanos + applyNanos) + queueingNanos(bytes);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "fsync %.2f ms, scheduling delay %.2f ms, apply %.2f ms, batch %d bytes",
        fsyncNanos / 1e6,
        stageNanos / 1e6,
        applyNanos / 1e6,
        batchBytes);
  }
}
