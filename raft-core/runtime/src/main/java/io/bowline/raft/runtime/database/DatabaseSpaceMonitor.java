package io.bowline.raft.runtime.database;

import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.state.Applier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Tracks whether a durable state machine's disk is full (durability.md rule D-e). It asks the
/// state machine after each iteration of the apply stage, and on a timer while the disk is full,
/// because no entries arrive then.
///
/// Owned by the apply stage, except where noted.
final class DatabaseSpaceMonitor {
  private static final long POLL_NANOS = 200_000_000L;

  /// A failed restore frees space, so the disk can seem to have room right afterwards.
  private static final int POLLS_AFTER_FAILED_RESTORE = 25;

  /// A backoff doubles if the previous one began less than this long ago.
  private static final long BACKOFF_MEMORY_NANOS = 30_000_000_000L;

  private final Applier.Durable database;
  private final GuardedEnvironment environment;
  private final WakeupTimer timer;
  private final Consumer<Boolean> onSpaceChanged;
  private volatile boolean isFull;
  private volatile boolean pausesApplying;
  private int pollsToSkip;
  private int backoffPolls;
  private long backoffResetsAt = Long.MIN_VALUE;

  DatabaseSpaceMonitor(
      Applier.Durable database,
      GuardedEnvironment environment,
      Runnable wake,
      Consumer<Boolean> onSpaceChanged) {
    this.database = database;
    this.environment = environment;
    this.timer = new WakeupTimer(environment, POLL_NANOS, wake);
    this.onSpaceChanged = onSpaceChanged;
  }

  /// Whether the disk is full, or counts as full during a backoff. Thread-safe.
  boolean isFull() {
    return isFull;
  }

  /// Thread-safe.
  boolean isPollDue() {
    return timer.isDue();
  }

  /// Whether the database can take no further batch until it has space. Thread-safe.
  boolean pausesApplying() {
    return pausesApplying;
  }

  void afterIteration() {
    update(isFull || isOutOfSpace());
  }

  void poll() {
    timer.resetIfDue();
    pollsToSkip = Math.max(0, pollsToSkip - 1);
    update(pollsToSkip > 0 || isOutOfSpace());
  }

  /// Treats the disk as full for a while, after a restore has failed for lack of space.
  void onRestoreFailed(Throwable thrown) {
    environment.guard().reportFailure("no space to restore a snapshot; will retry", thrown);
    pollsToSkip = POLLS_AFTER_FAILED_RESTORE;
    update(true);
  }

  /// Treats the disk as full before a reopening, for longer if failures repeat.
  void backOff() {
    long now = environment.nanoTime();
    backoffPolls =
        now < backoffResetsAt ? Math.min(2 * backoffPolls, POLLS_AFTER_FAILED_RESTORE) : 1;
    backoffResetsAt = now + BACKOFF_MEMORY_NANOS;
    pollsToSkip = backoffPolls;
    update(true);
  }

  private boolean isOutOfSpace() {
    return ask(Applier.Durable::isOutOfDiskSpace, "isOutOfDiskSpace");
  }

  private boolean ask(Predicate<Applier.Durable> question, String name) {
    try {
      return question.test(database);
    } catch (RuntimeException e) {
      environment.guard().reportException("the state machine's " + name, e);
      return false; // If the database has failed, the next batch finds out.
    }
  }

  private void update(boolean full) {
    pausesApplying = full && ask(Applier.Durable::isWriteBacklogFull, "isWriteBacklogFull");
    if (full) {
      timer.arm();
    }
    if (full != isFull) {
      isFull = full;
      onSpaceChanged.accept(!full);
    }
  }

  /// Thread-safe.
  void stop() {
    timer.cancel();
  }
}
