package io.bowline.raft.grpc.internal.net;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** The pause before the next attempt: it doubles up to the longest one, less up to half of it. */
public final class ReconnectBackoff {
  private static final long FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  public static final long SHORTEST_NANOS = FIRST_NANOS / 2;
  public static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final long firstNanos;
  private final long longestNanos;
  private long nanos;

  /** Of a peer: 50 ms to 2 s. */
  public ReconnectBackoff() {
    this(FIRST_NANOS, LONGEST_NANOS);
  }

  public ReconnectBackoff(long firstNanos, long longestNanos) {
    this.firstNanos = firstNanos;
    this.longestNanos = longestNanos;
    this.nanos = firstNanos;
  }

  /** The next pause. Jittered, so that nodes that lost each other at once do not dial at once. */
  public synchronized long nextNanos() {
    long pause = ThreadLocalRandom.current().nextLong(nanos / 2, nanos + 1);
    nanos = Math.min(nanos * 2, longestNanos);
    return pause;
  }

  /** The other side is there: begin anew. */
  public synchronized void reset() {
    nanos = firstNanos;
  }
}
