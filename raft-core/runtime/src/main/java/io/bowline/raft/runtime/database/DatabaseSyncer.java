package io.bowline.raft.runtime.database;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.state.Applier;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Syncs a changed database soon, so that a restart replays few commands, perhaps with newer code
/// (durability.md rule F9). Such a periodic sync publishes no file and compacts nothing.
///
/// 1. A command starts a timer. Its delay doubles while commands continue.
/// 2. When the timer has fired, the apply stage obtains the state machine's sync task.
/// 3. The task waits until the log has its entries (durability.md rule O5), and then for its turn
///    in the host's [SyncLimiter]. It runs on the `STATE` executor.
///
/// The syncs before snapshots and after restores pass through this class too, so that the state
/// machine's tasks never overlap or run out of order.
///
/// Called by the apply stage, except where noted. This object's lock guards the schedule.
final class DatabaseSyncer {
  private static final long MIN_DELAY_NANOS = 5_000_000_000L;

  /// Leaves a sixth of a minute for the wait in the limiter and for the sync itself.
  private static final long MAX_DELAY_NANOS = 50_000_000_000L;

  private final Applier.@Nullable Syncable database;
  private final SyncLimiter limiter;
  private final GuardedEnvironment environment;
  private final DatabaseDamage damage;
  private final Runnable wake;
  private final HaltHandler halt;

  private long delayNanos = MIN_DELAY_NANOS;

  /// Until when a command counts as continuing those before the last periodic sync.
  private long busyUntil = Long.MIN_VALUE;

  /// Not null from the first unsynced command until a periodic sync begins.
  private @Nullable Runnable cancelTimer;

  private boolean stopped;

  /// Set by the timer's thread or the apply stage, and cleared by the apply stage.
  private volatile boolean hasTimerFired;

  /// The periodic sync that is queued or running. Cleared by the thread that ends it.
  private volatile @Nullable PeriodicSync pending;

  /// The number of the latest task that the state machine has returned.
  private long lastBegun;

  /// Held while a task runs. Guards the next field.
  private final Object taskLock = new Object();

  private long lastCompleted;

  /// The error after which the database may have lost writes, until it is restored or reopened. Set
  /// by a task's thread, and cleared by the apply stage while no task is pending.
  private volatile @Nullable Throwable failure;

  DatabaseSyncer(
      Applier.@Nullable Syncable database,
      SyncLimiter limiter,
      GuardedEnvironment environment,
      DatabaseDamage damage,
      Runnable wake,
      HaltHandler halt) {
    this.database = database;
    this.limiter = limiter;
    this.environment = environment;
    this.damage = damage;
    this.wake = wake;
    this.halt = halt;
  }

  /// If false, the caller must neither schedule nor begin a sync, and this object stays idle.
  boolean canSync() {
    return database != null;
  }

  long estimatedSnapshotBytes() {
    return Math.max(0, requireNonNull(database).estimatedSnapshotBytes());
  }

  /// Reopens, heals or halts, because a later sync could succeed without the lost writes
  /// (durability.md rule D-e). Returns a description of the failure. Thread-safe.
  String onFailed(Throwable thrown) {
    String reason = "the state machine failed to sync its database: " + thrown;
    if (!damage.tryReopen(thrown) && !damage.tryHeal(thrown)) {
      halt.halt(reason + DatabaseDamage.remedy(thrown), thrown);
    }
    return reason;
  }

  /// Returns a task that makes all earlier writes durable. It may run on another thread.
  Callable<?> beginSync() throws Exception {
    Callable<?> task = requireNonNull(database).beginSync();
    long number = ++lastBegun;
    return () -> {
      runInOrder(task, number);
      return null;
    };
  }

  private void runInOrder(Callable<?> task, long number) throws Exception {
    synchronized (taskLock) {
      if (failure != null) { // this task could succeed without the lost writes
        throw new IOException("an earlier sync failed", failure);
      }
      try {
        if (number > lastCompleted) {
          task.call();
          lastCompleted = number;
        }
      } catch (Exception | Error e) {
        failure = DatabaseDamage.syncShortage(e) == null ? e : null;
        throw e;
      }
    }
  }

  /// Syncs the content that a restore has just written. No other sync is pending.
  void syncRestored() throws Exception {
    failure = null;
    beginSync().call();
  }

  /// Whether a sync threw this error, and may have lost writes even if space was the cause.
  boolean lostWritesIn(Throwable thrown) {
    return thrown.equals(failure);
  }

  /// Forgets a failure, because the writes that it lost will be repeated. No sync is pending.
  void onReopened() {
    failure = null;
  }

  /// Schedules a sync, unless one is scheduled. Thread-safe.
  synchronized void onCommandsApplied() {
    if (cancelTimer == null && !stopped) {
      long now = environment.nanoTime();
      delayNanos = now < busyUntil ? Math.min(2 * delayNanos, MAX_DELAY_NANOS) : MIN_DELAY_NANOS;
      cancelTimer =
          environment.schedule(
              now + delayNanos,
              () -> {
                hasTimerFired = true;
                wake.run();
              });
    }
  }

  /// Makes a sync due at once.
  void onLevelRaised() {
    hasTimerFired = true;
  }

  /// Thread-safe.
  boolean isDue() {
    return hasTimerFired && pending == null && !damage.mustStopApplying();
  }

  /// Called between batches.
  ///
  /// @param afterStored runs an action once the database holds none of its current writes
  void syncIfDue(Executor afterStored) {
    if (!isDue()) {
      return;
    }
    synchronized (this) {
      cancelTimer();
      hasTimerFired = false;
      busyUntil = environment.nanoTime() + delayNanos;
    }
    PeriodicSync next;
    try {
      next = new PeriodicSync(beginSync());
    } catch (Exception | Error e) {
      onFailed(e);
      return;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's beginSync");
    }
    pending = next;
    afterStored.execute(next::enqueue);
  }

  private void cancelTimer() {
    if (cancelTimer != null) {
      cancelTimer.run();
      cancelTimer = null;
    }
  }

  /// Whether no periodic sync is queued or running. Thread-safe.
  boolean isIdle() {
    return pending == null;
  }

  /// Drops a queued sync, and runs the action once none is running. Called by the apply stage, or
  /// after it has stopped.
  void abandon(Runnable then) {
    PeriodicSync sync = pending;
    if (sync == null) {
      then.run();
      return;
    }
    if (sync.task.getAndSet(null) != null) {
      onCommandsApplied(); // in case no restore replaces the unsynced writes
      sync.end(0);
    }
    var _ = sync.ended.thenRun(then);
  }

  /// Cancels the timer for good. Thread-safe.
  synchronized void stop() {
    stopped = true;
    cancelTimer();
  }

  /// One periodic sync, which the limiter starts.
  private final class PeriodicSync implements Runnable {
    /// The task, until a thread takes it or it is abandoned.
    final AtomicReference<@Nullable Callable<?>> task;

    final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

    PeriodicSync(Callable<?> task) {
      this.task = new AtomicReference<>(task);
    }

    void enqueue() {
      if (task.get() != null) { // it may have been abandoned while it waited for the log
        limiter.add(this);
      }
    }

    @Override
    public void run() {
      environment.executor(Stage.STATE).execute(this::sync);
    }

    private void sync() {
      Callable<?> taken = task.getAndSet(null);
      if (taken == null) {
        return;
      }
      long started = environment.nanoTime();
      BlockedCallDetector.Call call =
          environment.guard().watchSnapshotCall("the state machine's sync");
      try {
        if (!damage.isUnusable()) {
          taken.call();
        }
      } catch (Exception | Error e) {
        if (DatabaseDamage.syncShortage(e) == null) {
          onFailed(e);
        } else {
          onCommandsApplied(); // the writes are still unsynced, so try again later
        }
      } finally {
        call.end();
        UserCodeGuard.clearInterrupt("the state machine's sync");
        end(environment.nanoTime() - started);
      }
      if (hasTimerFired || damage.mustStopApplying()) {
        wake.run();
      }
    }

    void end(long nanos) {
      limiter.finish(this, nanos);
      pending = null;
      ended.complete(null);
    }
  }
}
