package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/** Delegates to another environment, so that a test can override individual methods. */
public class ForwardingEnvironment implements NodeEnvironment {
  private final NodeEnvironment straight;

  public ForwardingEnvironment(NodeEnvironment straight) {
    this.straight = straight;
  }

  @Override
  public long nanoTime() {
    return straight.nanoTime();
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    return straight.schedule(deadlineNanos, task);
  }

  @Override
  public Executor executor(Stage stage) {
    return straight.executor(stage);
  }

  @Override
  public Executor spareCallbacks() {
    return straight.spareCallbacks();
  }

  @Override
  public boolean lendsThreads() {
    return straight.lendsThreads();
  }

  @Override
  public Disk disk() {
    return straight.disk();
  }

  @Override
  public RandomGenerator random(String purpose) {
    return straight.random(purpose);
  }
}
