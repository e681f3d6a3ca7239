package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.WakeupTimer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a durable state machine's disk is full (durability.md rule D-e). It asks the state
 * machine after each iteration of the apply stage, and on a timer while the disk is full, because
 * no entries arrive then.
 *
 * <p>Owned by the apply stage, except where noted.
 */
final class DatabaseSpaceMonitor {
  private static final long POLL_NANOS = 200_000_000L;

  /** A failed restore frees space, so the disk can seem to have room right afterwards. */
  private static final int POLLS_AFTER_FAILED_RESTORE = 25;

  private static final int MAX_CAUSES = 32;

  private final Applier.@Nullable Durable database;
  private final GuardedEnvironment environment;
  private final WakeupTimer timer;
  private Consumer<Boolean> onSpaceChanged = available -> {};
  private volatile boolean isFull;
  private int pollsToSkip;

  DatabaseSpaceMonitor(
      Applier.@Nullable Durable database, GuardedEnvironment environment, Runnable wake) {
    this.database = database;
    this.environment = environment;
    this.timer = new WakeupTimer(environment, POLL_NANOS, wake);
  }

  /** Returns the retryable storage error behind an exception of the state machine, or null. */
  static @Nullable StorageException shortage(Throwable thrown) {
    return Stream.iterate(thrown, cause -> cause != null, Throwable::getCause)
        .limit(MAX_CAUSES)
        .flatMap(cause -> cause instanceof StorageException error ? Stream.of(error) : null)
        .findFirst()
        .filter(StorageException::retryable)
        .orElse(null);
  }

  void setListener(Consumer<Boolean> onSpaceChanged) {
    this.onSpaceChanged = onSpaceChanged;
  }

  /** Thread-safe. */
  boolean isFull() {
    return isFull;
  }

  /** Thread-safe. */
  boolean isPollDue() {
    return timer.isDue();
  }

  void afterIteration() {
    if (!isFull) {
      update(isOutOfSpace());
    }
  }

  void poll() {
    timer.resetIfDue();
    pollsToSkip = Math.max(0, pollsToSkip - 1);
    update(pollsToSkip > 0 || isOutOfSpace());
  }

  /** Returns whether the restore failed for lack of space, and should be repeated later. */
  boolean onRestoreFailed(Throwable thrown) {
    if (database == null || shortage(thrown) == null) {
      return false;
    }
    environment.guard().reportFailure("no space to restore a snapshot; will retry", thrown);
    pollsToSkip = POLLS_AFTER_FAILED_RESTORE;
    update(true);
    return true;
  }

  private boolean isOutOfSpace() {
    try {
      return database != null && database.isOutOfDiskSpace();
    } catch (RuntimeException e) {
      environment.guard().reportException("the state machine's isOutOfDiskSpace", e);
      return false; // If the database has failed, the next batch finds out.
    }
  }

  private void update(boolean full) {
    if (full) {
      timer.arm();
    }
    if (full != isFull) {
      isFull = full;
      onSpaceChanged.accept(!full);
    }
  }

  /** Thread-safe. */
  void stop() {
    timer.cancel();
  }
}
