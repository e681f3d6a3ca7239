package io.bowline.raft.examples.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;

/** The longest time without an acknowledgement, of whichever client. Safe from any thread. */
public final class Gaps {
  /** Longer gaps are told with their time, by which the logs of the nodes explain them. */
  private static final long TOLD_NANOS = 60_000_000;

  private final AtomicLong lastNanos = new AtomicLong(System.nanoTime());
  private final AtomicLong longestNanos = new AtomicLong();

  /** One came then, on the clock of System.nanoTime. */
  public void acknowledged(long nowNanos) {
    long gap = nowNanos - lastNanos.getAndAccumulate(nowNanos, Math::max);
    longestNanos.accumulateAndGet(gap, Math::max);
    if (gap > TOLD_NANOS) {
      System.err.println("a gap of " + gap / 1_000_000 + " ms ended at " + Instant.now());
    }
  }

  /** The longest since this was asked last; one that is open counts now, and again when it ends. */
  public Duration take() {
    long open = System.nanoTime() - lastNanos.get();
    return Duration.ofNanos(Math.max(longestNanos.getAndSet(0), open));
  }
}
