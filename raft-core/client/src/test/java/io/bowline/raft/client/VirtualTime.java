package io.bowline.raft.client;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/// A single-threaded environment whose clock the test advances. Tasks run in deadline order.
final class VirtualTime implements ClientEnvironment {
  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::number));
  private final RandomGenerator random;
  // Start the clock just before it overflows, to check that the client handles wraparound.
  // System.nanoTime() may start at any value.
  private long nowNanos = Long.MAX_VALUE - 5_000_000_000L;
  private final long startNanos = nowNanos;
  private long numbers;
  private int timersSet;

  VirtualTime(long seed) {
    random = new Random(seed);
  }

  @Override
  public long nanoTime() {
    return nowNanos;
  }

  Duration elapsed() {
    return Duration.ofNanos(nowNanos - startNanos);
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    Task added = new Task(Math.max(deadlineNanos - startNanos, sinceStart()), numbers++, task);
    tasks.add(added);
    timersSet += added.atNanos > sinceStart() ? 1 : 0;
    return () -> tasks.remove(added);
  }

  void after(Duration delay, Runnable task) {
    schedule(nowNanos + delay.toNanos(), task);
  }

  @Override
  public Executor executor() {
    return task -> schedule(nowNanos, task);
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  /// Runs all tasks that are due, without advancing the clock.
  void settle() {
    advance(Duration.ZERO);
  }

  void advance(Duration time) {
    long until = sinceStart() + time.toNanos();
    for (Task task = tasks.peek(); task != null && task.atNanos <= until; task = tasks.peek()) {
      tasks.poll();
      nowNanos = startNanos + task.atNanos;
      task.work.run();
    }
    nowNanos = startNanos + until;
  }

  /// Loses the scheduled tasks, as a timer thread does that runs out of memory.
  void dropTasks() {
    tasks.clear();
  }

  int pendingTaskCount() {
    return tasks.size();
  }

  /// Counts the tasks that were scheduled for a later time, including cancelled ones.
  int timersSet() {
    return timersSet;
  }

  private long sinceStart() {
    return nowNanos - startNanos;
  }

  private record Task(long atNanos, long number, Runnable work) {}
}
