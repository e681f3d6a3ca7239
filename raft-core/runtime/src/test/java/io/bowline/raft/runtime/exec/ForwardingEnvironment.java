package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.logging.BlockedCallDetector;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/// Delegates to another environment, so that a test can override individual methods.
public class ForwardingEnvironment implements NodeEnvironment {
  private final NodeEnvironment delegate;

  public ForwardingEnvironment(NodeEnvironment delegate) {
    this.delegate = delegate;
  }

  @Override
  public long nanoTime() {
    return delegate.nanoTime();
  }

  @Override
  public long currentTimeMillis() {
    return delegate.currentTimeMillis();
  }

  @Override
  public long maxHeapBytes() {
    return delegate.maxHeapBytes();
  }

  @Override
  public void pause(long nanos) {
    delegate.pause(nanos);
  }

  @Override
  public BlockedCallDetector blockedCalls() {
    return delegate.blockedCalls();
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    return delegate.schedule(deadlineNanos, task);
  }

  @Override
  public Executor executor(Stage stage) {
    return delegate.executor(stage);
  }

  @Override
  public Executor spareCallbackExecutor() {
    return delegate.spareCallbackExecutor();
  }

  @Override
  public Executor blockingLogExecutor() {
    return delegate.blockingLogExecutor();
  }

  @Override
  public boolean allowsInlineExecution() {
    return delegate.allowsInlineExecution();
  }

  @Override
  public Disk disk() {
    return delegate.disk();
  }

  @Override
  public RandomGenerator random(String purpose) {
    return delegate.random(purpose);
  }
}
