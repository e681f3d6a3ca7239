package io.bowline.raft.runtime.observe;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import java.util.function.LongConsumer;

/// Triggers a warning when no leader has been known for three election timeouts (at least five
/// seconds), and then once a minute.
///
/// Owned by the Raft stage.
public final class NoLeaderWarningTimer {
  private static final long SECOND = 1_000_000_000L;
  private static final long MIN_DELAY_NANOS = 5 * SECOND;
  private static final long REPEAT_INTERVAL_NANOS = 60 * SECOND;

  private final long initialDelayNanos;
  private final LongConsumer warn;
  private boolean isLeaderless;
  private long sinceNanos;
  private long dueNanos;

  /// Creates the timer. It calls `warn` with the number of seconds for which no leader has been
  /// known.
  public NoLeaderWarningTimer(long electionTimeoutNanos, LongConsumer warn) {
    this.initialDelayNanos = Math.max(MIN_DELAY_NANOS, 3 * electionTimeoutNanos);
    this.warn = warn;
  }

  /// Warns if a warning is due. Returns the time of the next one, or [DeadlineTimer#NEVER].
  public long check(boolean lacksLeader, long nowNanos) {
    if (lacksLeader && !isLeaderless) {
      sinceNanos = nowNanos;
      dueNanos = nowNanos + initialDelayNanos;
    }
    isLeaderless = lacksLeader;
    if (lacksLeader && nowNanos - dueNanos >= 0) {
      dueNanos = nowNanos + REPEAT_INTERVAL_NANOS;
      warn.accept((nowNanos - sinceNanos) / SECOND);
    }
    return lacksLeader ? dueNanos : DeadlineTimer.NEVER;
  }
}
