package io.bowline.raft.grpc.internal.limit;

/// A token bucket whose refill rate is supplied by the caller. Not thread-safe.
final class TokenBucket {
  private final double capacity;
  private double tokens;
  private long lastRefillNanos;

  /// Creates a full bucket.
  TokenBucket(int capacity, long nowNanos) {
    this.capacity = capacity;
    this.tokens = capacity;
    this.lastRefillNanos = nowNanos;
  }

  /// Refills the bucket for the time since the last call, and returns the available tokens, rounded
  /// down.
  int refill(double perSecond, long nowNanos) {
    add((nowNanos - lastRefillNanos) * 1e-9 * perSecond);
    lastRefillNanos = nowNanos;
    return Math.max(0, (int) tokens);
  }

  /// Adds tokens, or takes them if the delta is negative. The bucket can go into debt by up to its
  /// capacity.
  void add(double delta) {
    tokens = Math.clamp(tokens + delta, -capacity, capacity);
  }
}
