package io.bowline.raft.examples.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;

/** Tracks the longest interval in which no client received an acknowledgement. Thread-safe. */
public final class AckGapTracker {
  /** Longer gaps are printed with a timestamp, for correlation with the node logs. */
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
   * Returns the longest gap since the previous call. An ongoing gap counts now and again when it
   * ends.
   */
  public Duration getAndReset() {
    long open = System.nanoTime() - lastNanos.get();
    return Duration.ofNanos(Math.max(longestNanos.getAndSet(0), open));
  }
}
