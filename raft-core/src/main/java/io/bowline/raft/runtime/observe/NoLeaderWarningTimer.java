package io.bowline.raft.runtime.observe;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import java.util.function.LongConsumer;

/**
 * Triggers a warning when no leader has been known for three election timeouts (at least five
 * seconds), and then once a minute.
 *
 * <p>Owned by the Raft stage.
 */
public final class NoLeaderWarningTimer {
  private static final long SECOND = 1_000_000_000L;
  private static final long LEAST_NANOS = 5 * SECOND;
  private static final long AGAIN_NANOS = 60 * SECOND;

  private final long patienceNanos;
  private final LongConsumer tell;
  private boolean isLeaderless;
  private long sinceNanos;
  private long dueNanos;

  /** {@code warn} receives the number of seconds without a leader. */
  public NoLeaderWarningTimer(long electionTimeoutNanos, LongConsumer tell) {
    this.patienceNanos = Math.max(LEAST_NANOS, 3 * electionTimeoutNanos);
    this.tell = tell;
  }

  /**
   * Warns if a warning is due. Returns the time of the next one, or {@link DeadlineTimer#NEVER}.
   */
  public long look(boolean lacksLeader, long nowNanos) {
    if (lacksLeader && !isLeaderless) {
      sinceNanos = nowNanos;
      dueNanos = nowNanos + patienceNanos;
    }
    isLeaderless = lacksLeader;
    if (lacksLeader && nowNanos - dueNanos >= 0) {
      dueNanos = nowNanos + AGAIN_NANOS;
      tell.accept((nowNanos - sinceNanos) / SECOND);
    }
    return lacksLeader ? dueNanos : DeadlineTimer.NEVER;
  }
}
