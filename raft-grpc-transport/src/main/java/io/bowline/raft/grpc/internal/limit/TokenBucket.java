package io.bowline.raft.grpc.internal.limit;

/** A token bucket whose refill rate is supplied by the caller. Not thread-safe. */
final class TokenBucket {
  private final double most;
  private double tokens;
  private long filledNanos;

  /** Creates a full bucket. */
  TokenBucket(int most, long nowNanos) {
    this.most = most;
    this.tokens = most;
    this.filledNanos = nowNanos;
  }

  /**
   * Refills the bucket for the time since the last call, and returns the available tokens, rounded
   * down.
   */
  int level(double perSecond, long nowNanos) {
    add((nowNanos - filledNanos) * 1e-9 * perSecond);
    filledNanos = nowNanos;
    return Math.max(0, (int) tokens);
  }

  /**
   * Adds tokens, or takes them if the delta is negative. The bucket can go into debt by up to its
   * capacity.
   */
  void add(double more) {
    tokens = Math.max(-most, Math.min(most, tokens + more));
  }
}
