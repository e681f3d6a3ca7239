package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/// Real thread pools and files, with a clock that stands still. No heartbeat or deadline can rescue
/// a lost wake-up, and the machine's speed does not affect a schedule.
public final class TimerlessEnvironment implements NodeEnvironment {
  private static final long NOW = 1_000_000_000;

  private final Map<Stage, StageExecutor> pools = new EnumMap<>(Stage.class);
  private final Disk disk = new FileDisk();

  public TimerlessEnvironment() {
    for (Stage stage : Stage.values()) {
      pools.put(stage, new StageExecutor(stage.name(), 2));
    }
    pools.get(Stage.RAFT).batchWakeups();
  }

  @Override
  public long nanoTime() {
    return NOW;
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    if (deadlineNanos <= NOW) {
      executor(Stage.MAINTENANCE).execute(task);
    }
    return () -> {};
  }

  @Override
  public Executor executor(Stage stage) {
    return pools.get(stage);
  }

  @Override
  public Executor blockingLogExecutor() {
    return pools.get(Stage.LOG)::executeAwaited;
  }

  @Override
  public boolean allowsInlineExecution() {
    return true;
  }

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public RandomGenerator random(String purpose) {
    return new SplittableRandom(purpose.hashCode());
  }

  @Override
  public void close() {
    pools.values().forEach(StageExecutor::close);
  }
}
