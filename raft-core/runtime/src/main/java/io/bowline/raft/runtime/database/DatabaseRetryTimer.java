package io.bowline.raft.runtime.database;

import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.WakeupTimer;
import java.util.function.BooleanSupplier;

/// Decides when a replica retries a database that it gave up after a failed read. The delay counts
/// only time without a leader, and doubles with each retry, because a retry that fails again in the
/// replay can disturb an election.
///
/// It also paces the attempts to restore a snapshot while reads keep failing, with or without a
/// leader.
///
/// Owned by the apply stage, except where noted.
final class DatabaseRetryTimer {
  private static final long TICK_NANOS = 1_000_000_000L;

  /// Leaves time to elect an intact voter, which then heals this replica.
  private static final int MIN_DELAY_TICKS = 5;

  private static final int MAX_DELAY_TICKS = 30;

  /// About ten minutes. The log cannot be compacted meanwhile, so the attempts must end.
  private static final int MAX_FAILED_RESTORES = 22;

  private final WakeupTimer timer;
  private final BooleanSupplier hasLeader;
  private int delayTicks = MIN_DELAY_TICKS;
  private int leaderlessTicks;
  private int failedRestores;
  private int pauseTicksLeft;
  private volatile boolean pausesRestoring;

  /// Whether the replica has given up its database, and has neither retried nor overwritten it.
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

  /// Rules out a retry, because a restore is about to overwrite the database.
  void reset() {
    isRunning = false;
    delayTicks = MIN_DELAY_TICKS;
  }

  /// Delays the next restore after a read error, or returns false if too many have failed.
  boolean tryPauseRestoring() {
    if (failedRestores == MAX_FAILED_RESTORES) {
      return false;
    }
    pauseTicksLeft = Math.min(MIN_DELAY_TICKS << failedRestores++, MAX_DELAY_TICKS);
    pausesRestoring = true;
    timer.arm();
    return true;
  }

  void onRestored() {
    failedRestores = 0;
  }

  /// Thread-safe.
  boolean pausesRestoring() {
    return pausesRestoring;
  }

  /// Thread-safe.
  boolean isPollDue() {
    return timer.isDue();
  }

  /// Counts a tick if one has passed, and returns whether a retry is due.
  boolean poll() {
    if (timer.resetIfDue() && (isRunning || pausesRestoring)) {
      pauseTicksLeft = Math.max(0, pauseTicksLeft - 1);
      pausesRestoring = pauseTicksLeft > 0;
      leaderlessTicks = hasLeader.getAsBoolean() ? 0 : leaderlessTicks + 1;
      timer.arm();
    }
    return isRetryDue();
  }

  private boolean isRetryDue() {
    return isRunning && leaderlessTicks >= delayTicks;
  }

  /// Returns whether a retry is due. If so, the timer rests until the next [#start].
  boolean takeRetry() {
    if (!isRetryDue()) {
      return false;
    }
    isRunning = false;
    delayTicks = Math.min(2 * delayTicks, MAX_DELAY_TICKS);
    return true;
  }

  /// Thread-safe.
  void stop() {
    timer.cancel();
  }
}
