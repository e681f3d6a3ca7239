package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * Moves the origin of a monotonic clock that is negative or close to wrapping around.
 *
 * <p>{@link System#nanoTime} may start anywhere. A host compares times directly, and uses the
 * extremes of {@code long} to mean "never". That is correct because the host's clock starts between
 * 0 and 2^61, which leaves more than 200 years. Thread-safe.
 */
public final class ShiftedClockEnvironment implements NodeEnvironment {
  private static final long MAX_START_NANOS = 1L << 61;

  private final NodeEnvironment environment;
  private final long origin;

  private ShiftedClockEnvironment(NodeEnvironment environment, long origin) {
    this.environment = environment;
    this.origin = origin;
  }

  /** Returns the environment itself if its clock is in the safe range, as on all usual systems. */
  public static NodeEnvironment ifNeeded(NodeEnvironment environment) {
    long now = environment.nanoTime();
    return now >= 0 && now < MAX_START_NANOS
        ? environment
        : new ShiftedClockEnvironment(environment, now);
  }

  @Override
  public long nanoTime() {
    return environment.nanoTime() - origin;
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    return environment.schedule(deadlineNanos + origin, task);
  }

  @Override
  public long currentTimeMillis() {
    return environment.currentTimeMillis();
  }

  @Override
  public long maxHeapBytes() {
    return environment.maxHeapBytes();
  }

  @Override
  public void pause(long nanos) {
    environment.pause(nanos);
  }

  @Override
  public Executor executor(Stage stage) {
    return environment.executor(stage);
  }

  @Override
  public Executor spareCallbackExecutor() {
    return environment.spareCallbackExecutor();
  }

  @Override
  public boolean allowsInlineExecution() {
    return environment.allowsInlineExecution();
  }

  @Override
  public Executor blockingLogExecutor() {
    return environment.blockingLogExecutor();
  }

  @Override
  public GuardedLogger log(Class<?> owner) {
    return environment.log(owner);
  }

  @Override
  public BlockedCallDetector blockedCalls() {
    return environment.blockedCalls();
  }

  @Override
  public Disk disk() {
    return environment.disk();
  }

  @Override
  public RandomGenerator random(String purpose) {
    return environment.random(purpose);
  }

  @Override
  public void close() {
    environment.close();
  }
}
