package io.bowline.raft.examples.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;

/** Tracks the longest interval in which no client received an acknowledgement. Thread-safe. */
public final class AckGapTracker {
  /**
   * A gap between acknowledgements that is longer than this is printed with a timestamp, so that it
   * can be looked up in the node logs.
   */
  private static final long LOG_THRESHOLD_NANOS = 60_000_000;

  private final AtomicLong lastNanos = new AtomicLong(System.nanoTime());
  private final AtomicLong longestNanos = new AtomicLong();

  /** Records an acknowledgement at the given {@link System#nanoTime}. */
  public void acknowledged(long nowNanos) {
    long gap = nowNanos - lastNanos.getAndAccumulate(nowNanos, Math::max);
    longestNanos.accumulateAndGet(gap, Math::max);
    if (gap > LOG_THRESHOLD_NANOS) {
      System.err.println("a gap of " + gap / 1_000_000 + " ms ended at " + Instant.now());
    }
  }

  /**
   * Returns the longest time without an acknowledgement since this method was last called. A gap
   * that is still open is included with its length so far, and is reported again once it ends.
   */
  public Duration getAndReset() {
    long open = System.nanoTime() - lastNanos.get();
    return Duration.ofNanos(Math.max(longestNanos.getAndSet(0), open));
  }
}
