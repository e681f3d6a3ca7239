package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;

import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.SystemScheduler;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.Callable;

/// A scheduler whose clock moves only when the test advances it. Due tasks run on its own thread.
public final class ManualScheduler implements Scheduler {
  private static final Duration STEP = Duration.ofMillis(20);

  private record Task(long dueNanos, long sequence, Runnable action) {}

  private final SystemScheduler executor = new SystemScheduler("manual-scheduler");
  private final PriorityQueue<Task> pending =
      new PriorityQueue<>(
          Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::sequence));
  private long nowNanos;
  private long nextSequence;
  private long maxDelayNanos;

  @Override
  public synchronized long nanoTime() {
    return nowNanos;
  }

  @Override
  public synchronized void after(long nanos, Runnable task) {
    maxDelayNanos = Math.max(maxDelayNanos, nanos);
    pending.add(new Task(nowNanos + nanos, nextSequence++, task));
    advance(Duration.ZERO);
  }

  /// Returns the longest delay of any task scheduled so far.
  synchronized Duration maxDelay() {
    return Duration.ofNanos(maxDelayNanos);
  }

  /// Advances the clock until the condition holds. The steps are small, so that real sockets make
  /// progress in between.
  public void advanceUntil(Callable<Boolean> condition) {
    await()
        .pollInterval(Duration.ofMillis(2))
        .until(() -> {
          advance(STEP);
          return condition.call();
        });
  }

  /// Returns the number of pending tasks that are due within the given time.
  synchronized long tasksDueWithin(Duration time) {
    return pending.stream().filter(task -> task.dueNanos() - nowNanos <= time.toNanos()).count();
  }

  /// Waits for the condition, advancing the clock only while a task is due within `horizon`. Short
  /// timers therefore fire, but waiting for a slow real socket does not trigger longer timeouts.
  void runShortTimersUntil(Duration horizon, Callable<Boolean> condition) {
    await()
        .until(() -> {
          if (tasksDueWithin(horizon) > 0) {
            advance(STEP);
          }
          return condition.call();
        });
  }

  public void advanceGradually(Duration duration) {
    long endNanos = nanoTime() + duration.toNanos();
    advanceUntil(() -> nanoTime() >= endNanos);
  }

  private synchronized void advance(Duration duration) {
    nowNanos += duration.toNanos();
    while (!pending.isEmpty() && pending.element().dueNanos() <= nowNanos) {
      executor.after(0, pending.remove().action());
    }
  }

  @Override
  public void close() {
    executor.close();
  }
}
