package io.bowline.raft.testkit.cluster;

import java.util.Locale;

/**
 * How long a call may take when nothing is wrong, by the seed's own settings: messages, forces,
 * turns that are late, the state machine's work, and what is queued before it. No election timeout,
 * no heartbeat and no back-off stands in it, so that a call that waits for one is seen.
 *
 * @param forceNanos of the slowest disk, in the mean
 * @param stageNanos by which a turn is late, in the mean
 * @param applyNanos of a turn of the slowest state machine, in the mean
 * @param batchBytes of the smallest batch or window
 */
record FaultFreeLatencyBound(long forceNanos, long stageNanos, long applyNanos, long batchBytes) {
  private static final long MILLI = 1_000_000L;

  static FaultFreeLatencyBound of(ClusterSettings settings) {
    long force = 0;
    long stage = 0;
    long apply = 0;
    long batch = Long.MAX_VALUE;
    for (NodeSettings node : settings.nodes()) {
      force = Math.max(force, node.forceNanos());
      stage = Math.max(stage, node.stageNanos());
      apply = Math.max(apply, node.applyNanos());
      batch = Math.min(batch, Math.min(node.maxBatchBytes(), node.maxInflightBytes()));
    }
    return new FaultFreeLatencyBound(force, stage, apply, batch);
  }

  /** A window's bytes take a round trip and a force at each end; delays are mostly short. */
  private long queued(long bytes) {
    return bytes / batchBytes * (2 * MILLI + 3 * forceNanos + 4 * stageNanos + applyNanos);
  }

  /**
   * No call takes longer. The draws of forces and of late turns have no upper end: thirty times the
   * mean in one call is one in 10^11.
   */
  long worst(long bytes) {
    return 15 * MILLI + 30 * (forceNanos + stageNanos) + 12 * applyNanos + 3 * queued(bytes);
  }

  /**
   * Half of the calls of one kind and caller take no longer: a force that is under way, the own one
   * and one elsewhere, and twice as much again, for a few calls may share a slow one.
   */
  long median(long bytes) {
    return 5 * MILLI + 9 * (forceNanos + stageNanos + applyNanos) + queued(bytes);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "force %.2f ms, late turn %.2f ms, apply %.2f ms, batch %d bytes",
        forceNanos / 1e6,
        stageNanos / 1e6,
        applyNanos / 1e6,
        batchBytes);
  }
}
