package io.bowline.raft.client;

import java.util.random.RandomGenerator;

/** Exponential backoff with jitter. Owned by the client loop. */
final class RetryPolicy {
  /** Keeps the largest allowed delay, 24 h in nanoseconds, from overflowing a long. */
  private static final int MAX_DOUBLINGS = 16;

  /** Number of nodes tried in a leader search before the delay doubles. */
  private static final int STEPS_PER_DOUBLING = 3;

  private final RandomGenerator random;
  private final long firstNanos;
  private final long maxNanos;

  /** Progress of the backoff. The delay doubles every {@link #STEPS_PER_DOUBLING} steps. */
  private int steps;

  RetryPolicy(RandomGenerator random, long firstNanos, long maxNanos) {
    this.random = random;
    this.firstNanos = firstNanos;
    this.maxNanos = maxNanos;
  }

  /**
   * Returns a random 50% to 100% of the current delay, then doubles the delay up to the maximum.
   */
  long backOffNanos() {
    return next(STEPS_PER_DOUBLING);
  }

  /**
   * Returns the delay before trying another node. It grows slowly, because any delay that remains
   * when the election ends prolongs the outage.
   */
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
