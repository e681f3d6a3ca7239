package io.bowline.raft.core;

import org.jspecify.annotations.Nullable;

/// Remembers the verdicts of [ServingMonitor] on one follower, so that the leader can tell how long
/// a possible successor has been able to serve.
final class ServingHistory {
  /// The time since which the follower has been able to serve without interruption.
  private long ableSince;

  /// When the follower was last seen without an apply backlog.
  private long noApplyLagAt;

  /// How long the follower's most recent apply backlog lasted.
  private long lastApplyLagNanos;

  /// When the follower last lacked a committed entry for more than an election timeout.
  private long slowToStoreAt = Long.MIN_VALUE;

  ServingHistory(long now) {
    this.ableSince = now;
    this.noApplyLagAt = now;
  }

  void onStreamStarted(long now) {
    ableSince = now;
  }

  /// Records a periodic verdict; null means able to serve.
  void record(@Nullable ServingProblem problem, long now) {
    if (problem != null) {
      ableSince = now;
    }
    if (problem == ServingProblem.APPLY_LAGGING) {
      lastApplyLagNanos = now - noApplyLagAt;
    } else {
      noApplyLagAt = now;
    }
  }

  void onSlowToStore(long now) {
    slowToStoreAt = now;
  }

  boolean wasSlowToStoreSince(long time) {
    return slowToStoreAt >= time;
  }

  long ableSince() {
    return ableSince;
  }

  long lastApplyLagNanos() {
    return lastApplyLagNanos;
  }
}
