package io.bowline.raft.client;

import java.util.random.RandomGenerator;

/// Exponential backoff with jitter. Owned by the client loop.
final class RetryPolicy {
  /// How many times the initial delay may double. The limit keeps the largest allowed initial
  /// delay, 24 h in nanoseconds, from overflowing a long.
  private static final int MAX_DOUBLINGS = 16;

  /// Number of nodes tried in a leader search before the delay doubles.
  private static final int STEPS_PER_DOUBLING = 3;

  private final RandomGenerator random;
  private final long firstNanos;
  private final long maxNanos;

  /// Determines the current delay, which doubles every [#STEPS_PER_DOUBLING] steps. Trying another
  /// node adds one step, and any other backoff adds enough for a full doubling.
  private int steps;

  RetryPolicy(RandomGenerator random, long firstNanos, long maxNanos) {
    this.random = random;
    this.firstNanos = firstNanos;
    this.maxNanos = maxNanos;
  }

  /// Returns a random 50% to 100% of the current delay, then doubles the delay up to the maximum.
  long backOffNanos() {
    return next(STEPS_PER_DOUBLING);
  }

  /// Returns the delay before trying the next node in a search for the leader. It grows more slowly
  /// than the normal backoff, so that the client is not in a long wait when a new leader is
  /// elected.
  long searchNanos() {
    return next(1);
  }

  private long next(int growth) {
    long length = Math.min(maxNanos, firstNanos << (steps / STEPS_PER_DOUBLING));
    steps = Math.min(steps + growth, MAX_DOUBLINGS * STEPS_PER_DOUBLING);
    return length / 2 + random.nextLong(length / 2 + 1);
  }

  void reset() {
    steps = 0;
  }
}
