package io.bowline.raft.client;

import java.util.random.RandomGenerator;

/** Exponential backoff with jitter. Owned by the client loop. */
final class RetryPolicy {
  /** Keeps the largest allowed delay, 24 h in nanoseconds, from overflowing a long. */
  private static final int MOST_DOUBLINGS = 16;

  /** Number of nodes tried in a leader search before the delay doubles. */
  private static final int ROUND = 3;

  private final RandomGenerator random;
  private final long firstNanos;
  private final long mostNanos;

  /** Progress of the backoff. The delay doubles every {@link #ROUND} steps. */
  private int steps;

  RetryPolicy(RandomGenerator random, long firstNanos, long mostNanos) {
    this.random = random;
    this.firstNanos = firstNanos;
    this.mostNanos = mostNanos;
  }

  /**
   * Returns a random 50% to 100% of the current delay, then doubles the delay up to the maximum.
   */
  long backOffNanos() {
    return next(ROUND);
  }

  /**
   * Returns the delay before trying another node. It grows slowly, because any delay that remains
   * when the election ends prolongs the outage.
   */
  long searchNanos() {
    return next(1);
  }

  private long next(int growth) {
    long length = Math.min(mostNanos, firstNanos << (steps / ROUND));
    steps = Math.min(steps + growth, MOST_DOUBLINGS * ROUND);
    return length / 2 + random.nextLong(length / 2 + 1);
  }

  void succeeded() {
    steps = 0;
  }
}
