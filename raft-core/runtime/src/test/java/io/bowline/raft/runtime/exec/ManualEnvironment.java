package io.bowline.raft.runtime.exec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.random.RandomGenerator;

/// A single-threaded environment in which the test runs tasks and advances time explicitly.
public final class ManualEnvironment implements NodeEnvironment {
  public static final long MILLI = 1_000_000L;
  public static final long SECOND = 1_000 * MILLI;

  private record Timer(long deadline, long number, Runnable task) {}

  public final CrashDisk files = new CrashDisk();
  public final CountingDisk disk = new CountingDisk(files);

  /// Stages whose executors reject every task.
  public final Set<Stage> rejecting = EnumSet.noneOf(Stage.class);

  /// The stages whose executors run each task before `execute` returns, to imitate a worker thread
  /// that finishes before the submitter continues.
  public final Set<Stage> immediate = EnumSet.noneOf(Stage.class);

  /// Stages whose tasks are queued but not run.
  public final Set<Stage> paused = EnumSet.noneOf(Stage.class);

  private final Map<Stage, ArrayDeque<Runnable>> tasks = new EnumMap<>(Stage.class);
  private final TreeSet<Timer> timers =
      new TreeSet<>(Comparator.comparingLong(Timer::deadline).thenComparingLong(Timer::number));
  private long now = 1_000 * SECOND;
  private long lastTimer;

  /// Runs queued tasks until only paused stages have any left.
  public void run() {
    for (boolean ran = true; ran; ) {
      ran = false;
      for (Stage stage : Stage.values()) {
        Runnable next = paused.contains(stage) ? null : queuedTasks(stage).poll();
        if (next != null) {
          next.run();
          ran = true;
        }
      }
    }
  }

  /// Advances time, firing each timer at its deadline and running the resulting tasks.
  public void advance(long nanos) {
    long end = now + nanos;
    run();
    while (!timers.isEmpty() && timers.first().deadline() <= end) {
      Timer due = timers.first();
      timers.remove(due);
      now = Math.max(now, due.deadline());
      due.task().run();
      run();
    }
    now = Math.max(now, end);
  }

  public ArrayDeque<Runnable> queuedTasks(Stage stage) {
    return tasks.computeIfAbsent(stage, _ -> new ArrayDeque<>());
  }

  /// Corrupts a file in place, so that readers that have it open see the damage.
  public void corrupt(Path file, long at) {
    try (DiskFile open = files.open(file)) {
      open.write(ByteBuffer.wrap("rotten".getBytes(UTF_8)), at);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public long untilNextTimer() {
    return timers.first().deadline() - now;
  }

  public int timers() {
    return timers.size();
  }

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public void pause(long nanos) {
    now += nanos;
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    Timer timer = new Timer(deadlineNanos, ++lastTimer, task);
    timers.add(timer);
    return () -> timers.remove(timer);
  }

  @Override
  public Executor executor(Stage stage) {
    return task -> {
      if (rejecting.contains(stage)) {
        throw new RejectedExecutionException(stage + " rejected the task");
      } else if (immediate.contains(stage)) {
        task.run();
      } else {
        queuedTasks(stage).add(task);
      }
    };
  }

  @Override
  public boolean allowsInlineExecution() {
    return false;
  }

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public RandomGenerator random(String purpose) {
    return new SplittableRandom(now + purpose.hashCode());
  }
}
