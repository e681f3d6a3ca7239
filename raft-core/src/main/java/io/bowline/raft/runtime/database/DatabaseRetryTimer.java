package io.bowline.raft.runtime.database;

import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.WakeupTimer;
import java.util.function.BooleanSupplier;

/**
 * Decides when a replica retries a database that it gave up after a failed read. The delay counts
 * only time without a leader, and doubles with each retry, because a retry that fails again in the
 * replay can disturb an election.
 *
 * <p>Owned by the apply stage, except where noted.
 */
final class DatabaseRetryTimer {
  private static final long TICK_NANOS = 1_000_000_000L;

  /** Leaves time to elect an intact voter, which then heals this replica. */
  private static final int MIN_DELAY_TICKS = 5;

  private static final int MAX_DELAY_TICKS = 30;

  private final WakeupTimer timer;
  private final BooleanSupplier hasLeader;
  private int delayTicks = MIN_DELAY_TICKS;
  private int leaderlessTicks;

  /** Whether the replica has given up its database, and has neither retried nor overwritten it. */
  private boolean isRunning;

  DatabaseRetryTimer(NodeEnvironment environment, Runnable wake, BooleanSupplier hasLeader) {
    this.timer = new WakeupTimer(environment, TICK_NANOS, wake);
    this.hasLeader = hasLeader;
  }

  void start() {
    isRunning = true;
    leaderlessTicks = 0;
    timer.arm();
  }

  /** Rules out a retry, because a restore is about to overwrite the database. */
  void reset() {
    isRunning = false;
    delayTicks = MIN_DELAY_TICKS;
  }

  /** Thread-safe. */
  boolean isPollDue() {
    return timer.isDue();
  }

  /** Counts a tick if one has passed, and returns whether a retry is due. */
  boolean poll() {
    if (timer.resetIfDue() && isRunning) {
      leaderlessTicks = hasLeader.getAsBoolean() ? 0 : leaderlessTicks + 1;
      timer.arm();
    }
    return isRetryDue();
  }

  private boolean isRetryDue() {
    return isRunning && leaderlessTicks >= delayTicks;
  }

  /** Returns whether a retry is due. If so, the timer rests until the next {@link #start}. */
  boolean takeRetry() {
    if (!isRetryDue()) {
      return false;
    }
    isRunning = false;
    delayTicks = Math.min(2 * delayTicks, MAX_DELAY_TICKS);
    return true;
  }

  /** Thread-safe. */
  void stop() {
    timer.cancel();
  }
}
