package io.bowline.raft.client;

import java.util.random.RandomGenerator;

/** The pause before the next try: it doubles from one failure to the next, with jitter. */
final class RetryPolicy {
  /** 24 h, doubled so often, are still a long. */
  private static final int MOST_DOUBLINGS = 16;

  /** So many nodes are asked for a leader before the pause doubles. */
  private static final int ROUND = 3;

  private final RandomGenerator random;
  private final long firstNanos;
  private final long mostNanos;

  /** Each {@link #ROUND} of them doubles the pause. */
  private int steps;

  RetryPolicy(RandomGenerator random, long firstNanos, long mostNanos) {
    this.random = random;
    this.firstNanos = firstNanos;
    this.mostNanos = mostNanos;
  }

  /** The next pause: a random part, at least half, of a length that doubles up to the most. */
  long backOffNanos() {
    return next(ROUND);
  }

  /**
   * The pause before another node is asked. It grows more slowly: an election is over after a few
   * of them, and what is left of the last one is added to the gap.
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
