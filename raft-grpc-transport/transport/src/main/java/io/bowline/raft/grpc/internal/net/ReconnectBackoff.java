package io.bowline.raft.grpc.internal.net;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// Exponential backoff with jitter. The delay doubles up to a maximum, and is randomly reduced by
/// up to half. Thread-safe.
public final class ReconnectBackoff {
  private static final long INITIAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  public static final long MIN_NANOS = INITIAL_NANOS / 2;
  public static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final long initialNanos;
  private final long maxNanos;
  private long nanos;

  /// Creates the backoff for peer connections: 50 ms to 2 s.
  public ReconnectBackoff() {
    this(INITIAL_NANOS, MAX_NANOS);
  }

  public ReconnectBackoff(long initialNanos, long maxNanos) {
    this.initialNanos = initialNanos;
    this.maxNanos = maxNanos;
    this.nanos = initialNanos;
  }

  /// Returns the next delay. Jitter keeps nodes that disconnected together from reconnecting
  /// together.
  public synchronized long nextNanos() {
    long pause = ThreadLocalRandom.current().nextLong(nanos / 2, nanos + 1);
    nanos = Math.min(nanos * 2, maxNanos);
    return pause;
  }

  /// Restarts from the initial delay.
  public synchronized void reset() {
    nanos = initialNanos;
  }
}
