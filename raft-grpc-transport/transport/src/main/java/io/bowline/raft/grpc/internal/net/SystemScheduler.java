package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.threads.DaemonThreadFactory;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// A scheduler that uses the system clock and one daemon thread.
public final class SystemScheduler implements Scheduler {
  private static final GuardedLogger log = GuardedLogger.of(SystemScheduler.class);

  private final ScheduledExecutorService executor;

  public SystemScheduler(String name) {
    this.executor = Executors.newSingleThreadScheduledExecutor(new DaemonThreadFactory(name));
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void after(long nanos, Runnable task) {
    try {
      Future<?> scheduled = executor.schedule(() -> run(task), nanos, TimeUnit.NANOSECONDS);
      assert scheduled != null; // The future is unused because run() logs all failures.
    } catch (RejectedExecutionException _) {
      // The transport is closed, so the task is no longer needed.
    }
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      log.error(e, "scheduled transport task failed");
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
