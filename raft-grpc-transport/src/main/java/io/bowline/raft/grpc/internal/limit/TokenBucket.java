package io.bowline.raft.grpc.internal.limit;

/** Tokens that come back with time, up to a limit. One thread at a time. */
final class TokenBucket {
  private final double most;
  private double tokens;
  private long filledNanos;

  /** A full one. */
  TokenBucket(int most, long nowNanos) {
    this.most = most;
    this.tokens = most;
    this.filledNanos = nowNanos;
  }

  /** The whole tokens in it, where so many have come each second since it was asked last. */
  int level(double perSecond, long nowNanos) {
    add((nowNanos - filledNanos) * 1e-9 * perSecond);
    filledNanos = nowNanos;
    return Math.max(0, (int) tokens);
  }

  /** Below 0 to take some; what is not there is owed. */
  void add(double more) {
    tokens = Math.max(-most, Math.min(most, tokens + more));
  }
}
