package io.bowline.raft.client;

import io.bowline.raft.threads.DaemonThreadFactory;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;

/// Implements [ClientEnvironment#ofThreads].
final class ThreadClientEnvironment implements ClientEnvironment {
  private static final int WORKERS = Math.clamp(Runtime.getRuntime().availableProcessors(), 2, 8);
  private static final long IDLE_SECONDS = 10;
  private static final long STUCK_MILLIS = 20;
  private static final long MAX_SLACK_NANOS = 1 << 23;

  private final ScheduledThreadPoolExecutor timers;
  private final GrowingPool internal;
  private final GrowingPool callbacks;
  private final RandomGenerator random = new SecureRandom();

  ThreadClientEnvironment(String name) {
    timers =
        new ScheduledThreadPoolExecutor(
            1, new DaemonThreadFactory(name + "-timer"), new ThreadPoolExecutor.DiscardPolicy());
    timers.setRemoveOnCancelPolicy(true);
    timers.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    internal = new GrowingPool(name);
    callbacks = new GrowingPool(name + "-callback");
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    long delay = deadlineNanos - nanoTime();
    // Round the deadline up by at most an eighth of the delay, so that the timers of many clients
    // fire together, and wake the threads once.
    long grid = Long.highestOneBit(Math.clamp(delay / 8, 1, MAX_SLACK_NANOS));
    long slack = Math.floorMod(-deadlineNanos, grid);
    ScheduledFuture<?> timer =
        timers.schedule(() -> internal.execute(task), delay + slack, TimeUnit.NANOSECONDS);
    return () -> timer.cancel(false);
  }

  @Override
  public Executor executor() {
    return internal;
  }

  @Override
  public Executor callbackExecutor() {
    return callbacks;
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public void close() {
    timers.shutdown();
    internal.workers.shutdown();
    callbacks.workers.shutdown();
  }

  /// A pool that grows only when tasks are queued and none completes, which indicates blocked
  /// threads. A burst of tasks does not grow it. Each client limits the threads that it can block.
  /// A limit here would let some clients stop all others.
  private final class GrowingPool implements Executor {
    private final ThreadPoolExecutor workers;
    private final AtomicBoolean resizeScheduled = new AtomicBoolean();

    GrowingPool(String name) {
      workers =
          new ThreadPoolExecutor(
              WORKERS,
              WORKERS,
              IDLE_SECONDS,
              TimeUnit.SECONDS,
              // Not a LinkedTransferQueue, whose consumers yield and spin before they park.
              new LinkedBlockingQueue<>(),
              new DaemonThreadFactory(name));
      workers.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
      workers.execute(task);
      scheduleResizeIfQueued();
    }

    private void scheduleResizeIfQueued() {
      if (!resizeScheduled.get()
          && !workers.getQueue().isEmpty()
          && resizeScheduled.compareAndSet(false, true)) {
        long done = workers.getCompletedTaskCount();
        ScheduledFuture<?> _ =
            timers.schedule(() -> resizePool(done), STUCK_MILLIS, TimeUnit.MILLISECONDS);
      }
    }

    /// Grows the pool if all workers are blocked, and shrinks it if the queue is empty. Runs on the
    /// timer thread.
    private void resizePool(long doneBefore) {
      int size = workers.getCorePoolSize();
      if (workers.getQueue().isEmpty()) {
        int needed = Math.min(size, workers.getActiveCount() + WORKERS);
        workers.setCorePoolSize(needed);
        workers.setMaximumPoolSize(needed);
      } else if (workers.getCompletedTaskCount() == doneBefore
          && workers.getActiveCount() >= size) {
        int more = 2 * size;
        workers.setMaximumPoolSize(more);
        workers.setCorePoolSize(more);
      }
      resizeScheduled.set(false);
      scheduleResizeIfQueued();
    }
  }
}
