package io.bowline.raft.logging;

/// Limits a recurring message to one per interval and counts the occurrences in between.
///
/// Not thread-safe.
public final class LogThrottle {
  /// The result of [#acquire] for an occurrence that must not be logged.
  public static final long SUPPRESSED = -1;

  private final long intervalNanos;
  private boolean logged;
  private long loggedAtNanos;
  private long suppressed;

  /// Creates a throttle that lets the first occurrence through.
  public LogThrottle(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  /// Records an occurrence.
  ///
  /// @return [#SUPPRESSED], or the number of occurrences suppressed since the last message
  public long acquire(long nowNanos) {
    if (logged && nowNanos - loggedAtNanos < intervalNanos) {
      suppressed++;
      return SUPPRESSED;
    }
    long skipped = suppressed;
    logged = true;
    loggedAtNanos = nowNanos;
    suppressed = 0;
    return skipped;
  }
}
