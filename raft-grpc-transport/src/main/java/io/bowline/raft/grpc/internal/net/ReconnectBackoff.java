package io.bowline.raft.grpc.internal.net;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Exponential backoff with jitter. The delay doubles up to a maximum, and is randomly reduced by up
 * to half. Thread-safe.
 */
public final class ReconnectBackoff {
  private static final long FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  public static final long SHORTEST_NANOS = FIRST_NANOS / 2;
  public static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final long firstNanos;
  private final long longestNanos;
  private long nanos;

  /** Creates the backoff for peer connections: 50 ms to 2 s. */
  public ReconnectBackoff() {
    this(FIRST_NANOS, LONGEST_NANOS);
  }

  public ReconnectBackoff(long firstNanos, long longestNanos) {
    this.firstNanos = firstNanos;
    this.longestNanos = longestNanos;
    this.nanos = firstNanos;
  }

  /**
   * Returns the next delay. Jitter keeps nodes that disconnected together from reconnecting
   * together.
   */
  public synchronized long nextNanos() {
    long pause = ThreadLocalRandom.current().nextLong(nanos / 2, nanos + 1);
    nanos = Math.min(nanos * 2, longestNanos);
    return pause;
  }

  /** Restarts from the initial delay. */
  public synchronized void reset() {
    nanos = firstNanos;
  }
}
