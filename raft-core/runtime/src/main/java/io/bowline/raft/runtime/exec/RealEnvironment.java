package io.bowline.raft.runtime.exec;

import io.bowline.raft.core.FailoverWarmup;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.threads.DaemonThreadFactory;
import java.security.SecureRandom;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The production environment: real threads, the system's monotonic clock and the file system.
/// Thread-safe.
public final class RealEnvironment implements NodeEnvironment {
  private static final int RAFT_THREADS = 8;
  private static final int LOG_THREADS = 8;
  private static final int APPLY_THREADS = 8;
  private static final int BACKGROUND_THREADS = 4;
  private static final int CALLBACK_THREADS = 8;
  private static final int SPARE_CALLBACK_THREADS = 2_048;
  private static final long SPARE_KEEP_ALIVE_SECONDS = 5;

  /// How long tasks submitted in one burst share a thread before another thread is added.
  private static final long SCALE_UP_DELAY_NANOS = 2_000_000L;

  /// A task that runs this long while others wait no longer counts towards its pool's size.
  private static final long LONG_TASK_NANOS = 250_000_000L;

  /// The same limit for snapshot tasks. It is higher, because they compete for disk bandwidth.
  private static final long LONG_STATE_TASK_NANOS = 2_000_000_000L;

  static {
    // Warm up the failover code once per JVM, so that the first real failover is not slow.
    FailoverWarmup.run();
  }

  /// Subtracted from [System#nanoTime], which may be negative or about to wrap around.
  private final long originNanos = System.nanoTime();

  private final Map<Stage, StageExecutor> executors = new EnumMap<>(Stage.class);
  private final @Nullable Executor callbacks;
  private final Disk disk;
  private final SecureRandom secure = new SecureRandom();
  private final ThreadPoolExecutor spare;
  private final BatchingTimerExecutor timers;
  private final BlockedCallDetector blockedCalls =
      new BlockedCallDetector(check -> schedule(nanoTime() + TimeUnit.SECONDS.toNanos(1), check));

  /// Callbacks run on `callbacks`, or on a thread of this environment if it is null.
  public RealEnvironment(String name, @Nullable Executor callbacks) {
    this(name, callbacks, new FileDisk());
  }

  /// Creates an environment that uses the given disk.
  RealEnvironment(String name, @Nullable Executor callbacks, Disk disk) {
    this.callbacks = callbacks;
    this.disk = disk;
    StageExecutor raft =
        StageExecutor.ofShortTasks(name + "-raft", RAFT_THREADS, this::scheduleScaleUp);
    raft.batchWakeups();
    executors.put(Stage.RAFT, raft);
    executors.put(Stage.LOG, new StageExecutor(name + "-log", LOG_THREADS));
    executors.put(
        Stage.APPLY,
        StageExecutor.ofShortTasks(name + "-apply", APPLY_THREADS, this::scheduleScaleUp));
    executors.put(
        Stage.CALLBACK,
        StageExecutor.ofShortTasks(name + "-callback", CALLBACK_THREADS, this::scheduleScaleUp));
    for (Stage stage :
        List.of(
            Stage.BACKGROUND,
            Stage.STATE,
            Stage.RESTORE,
            Stage.LIFECYCLE,
            Stage.MAINTENANCE,
            Stage.READ)) {
      String pool = name + "-" + stage.name().toLowerCase(Locale.ROOT);
      executors.put(stage, StageExecutor.withoutCoreThreads(pool, BACKGROUND_THREADS));
    }
    spare =
        new ThreadPoolExecutor(
            0,
            SPARE_CALLBACK_THREADS,
            SPARE_KEEP_ALIVE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            new DaemonThreadFactory(name + "-spare-callback"));
    timers = new BatchingTimerExecutor(new DaemonThreadFactory(name + "-timer"));
    executors.forEach((stage, executor) -> {
      long delay =
          stage == Stage.STATE || stage == Stage.RESTORE ? LONG_STATE_TASK_NANOS : LONG_TASK_NANOS;
      executor.detachLongTasks(check -> schedule(nanoTime() + delay, check));
    });
  }

  private void scheduleScaleUp(Runnable task) {
    var _ = schedule(nanoTime() + SCALE_UP_DELAY_NANOS, task);
  }

  @Override
  public long nanoTime() {
    return System.nanoTime() - originNanos;
  }

  @Override
  public long currentTimeMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public long maxHeapBytes() {
    return Runtime.getRuntime().maxMemory();
  }

  @Override
  public void pause(long nanos) {
    long end = System.nanoTime() + nanos;
    for (long left = nanos; left > 0; left = end - System.nanoTime()) {
      LockSupport.parkNanos(left);
      if (Thread.currentThread().isInterrupted()) {
        return;
      }
    }
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    return timers.schedule(deadlineNanos + originNanos, task);
  }

  @Override
  public Executor executor(Stage stage) {
    if (stage == Stage.CALLBACK && callbacks != null) {
      return callbacks;
    }
    StageExecutor executor = executors.get(stage);
    if (executor == null) {
      throw new IllegalArgumentException("the host has no thread pool for tasks of type " + stage);
    }
    return executor;
  }

  /// Rejects tasks only when all [#SPARE_CALLBACK_THREADS] threads are busy.
  @Override
  public Executor spareCallbackExecutor() {
    return spare;
  }

  @Override
  public Executor blockingLogExecutor() {
    return Objects.requireNonNull(executors.get(Stage.LOG))::executeAwaited;
  }

  @Override
  public boolean allowsInlineExecution() {
    return true;
  }

  @Override
  public BlockedCallDetector blockedCalls() {
    return blockedCalls;
  }

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public RandomGenerator random(String purpose) {
    return purpose.equals("session keys") ? secure : new SplittableRandom(secure.nextLong());
  }

  /// Cancels the timers, and stops the threads once queued tasks have finished.
  @Override
  public void close() {
    timers.close();
    executors.values().forEach(StageExecutor::close);
  }
}
