package io.bowline.raft.runtime.exec;

import io.bowline.raft.threads.DeferredWakeups;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// A timer thread that runs the timers that are due together in one [DeferredWakeups] scope. The
/// groups of a host align their heartbeats, so their timers then wake a worker once instead of once
/// per group. Thread-safe.
final class BatchingTimerExecutor {
  private static final int MAX_BATCH_TIMERS = 256;

  private final ScheduledThreadPoolExecutor executor;

  BatchingTimerExecutor(ThreadFactory threads) {
    executor = new ScheduledThreadPoolExecutor(1, threads, new ThreadPoolExecutor.DiscardPolicy());
    executor.setRemoveOnCancelPolicy(true);
  }

  /// Schedules a task, unless this executor is closed. Returns the action that cancels it.
  Runnable schedule(long deadlineNanos, Runnable task) {
    ScheduledFuture<?> timer =
        executor.schedule(
            () -> fire(task), deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    return () -> timer.cancel(false);
  }

  private void fire(Runnable task) {
    if (DeferredWakeups.isActive()) {
      task.run();
    } else {
      DeferredWakeups.run(() -> runBatch(task));
    }
  }

  private void runBatch(Runnable first) {
    first.run();
    for (int count = 1; count < MAX_BATCH_TIMERS; count++) {
      Runnable due = executor.getQueue().poll(); // a delay queue returns only expired elements
      if (due == null) {
        return;
      }
      due.run();
    }
  }

  /// Cancels all timers. The thread is not interrupted, because a timer may be running a stage.
  void close() {
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    executor.shutdown();
  }
}
