package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/// One node's view of the host's environment. It retries rejected stage tasks, runs callbacks
/// through a [CallbackExecutor], catches exceptions from timers and background tasks, and counts
/// outstanding work so that shutdown can be verified.
///
/// Thread-safe; all stages share it.
public final class GuardedEnvironment implements NodeEnvironment {
  private static final long RETRY_NANOS = 10_000_000L;

  private final NodeEnvironment environment;
  private final UserCodeGuard guard;
  private final CallbackExecutor callbacks;
  private final Map<Stage, Executor> executors = new EnumMap<>(Stage.class);
  private final AtomicInteger timers = new AtomicInteger();
  private final AtomicInteger background = new AtomicInteger();

  /// Wraps the host's environment for one node.
  public GuardedEnvironment(NodeEnvironment environment, GroupId group, NodeId node) {
    this.environment = environment;
    this.guard = new UserCodeGuard(environment, group, node);
    this.callbacks = new CallbackExecutor(this, environment.executor(Stage.CALLBACK), guard);
    for (Stage stage : Stage.values()) {
      executors.put(
          stage, new RetryingExecutor(environment.executor(stage), "the executor of " + stage));
    }
    executors.put(Stage.CALLBACK, callbacks);
    for (Stage stage : List.of(Stage.BACKGROUND, Stage.MAINTENANCE)) {
      executors.put(stage, new BackgroundExecutor(environment.executor(stage)));
    }
  }

  /// Returns the helper that catches and logs exceptions from this node's calls into user code.
  public UserCodeGuard guard() {
    return guard;
  }

  /// Resubmits tasks that the underlying executor rejects. A stage (event loop) schedules only one
  /// task at a time, so it would never run again if that task were lost.
  private final class RetryingExecutor implements Executor {
    private final Executor delegate;
    private final String name;

    RetryingExecutor(Executor delegate, String name) {
      this.delegate = delegate;
      this.name = name;
    }

    @Override
    public void execute(Runnable task) {
      Throwable e = UserCodeGuard.attempt(() -> delegate.execute(task));
      if (e != null) {
        guard.reportFailure(name + " rejected a task; retrying every 10 ms", e);
        schedule(nanoTime() + RETRY_NANOS, () -> execute(task));
      }
    }
  }

  /// Counts background tasks and logs their exceptions. A fatal JVM error halts the node.
  private final class BackgroundExecutor implements Executor {
    private final Executor delegate;

    BackgroundExecutor(Executor delegate) {
      this.delegate = delegate;
    }

    @Override
    public void execute(Runnable task) {
      background.incrementAndGet();
      boolean accepted = false;
      try {
        delegate.execute(() -> {
          try {
            guard.call("background work", task);
          } finally {
            background.decrementAndGet();
          }
        });
        accepted = true;
      } finally {
        if (!accepted) {
          background.decrementAndGet();
        }
      }
    }
  }

  @Override
  public long nanoTime() {
    return environment.nanoTime();
  }

  @Override
  public long currentTimeMillis() {
    return environment.currentTimeMillis();
  }

  @Override
  public void pause(long nanos) {
    environment.pause(nanos);
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    Timer timer = new Timer(task);
    timers.incrementAndGet();
    boolean scheduled = false;
    try {
      timer.cancel = environment.schedule(deadlineNanos, timer);
      scheduled = true;
    } finally {
      if (!scheduled) {
        timer.tryFinish();
      }
    }
    return timer::cancel;
  }

  /// A scheduled task that counts as outstanding until it fires or is cancelled.
  private final class Timer implements Runnable {
    private final Runnable task;
    private final AtomicInteger ended = new AtomicInteger();
    private volatile Runnable cancel = () -> {};

    Timer(Runnable task) {
      this.task = task;
    }

    boolean tryFinish() {
      if (ended.getAndSet(1) != 0) {
        return false;
      }
      timers.decrementAndGet();
      return true;
    }

    @Override
    public void run() {
      if (tryFinish()) {
        guard.call("a timer", task);
      }
    }

    void cancel() {
      if (tryFinish()) {
        cancel.run();
      }
    }
  }

  /// The number of outstanding timers and background tasks, plus one if callbacks are pending.
  public int outstandingTasks() {
    return timers.get() + background.get() + (callbacks.isIdle() ? 0 : 1);
  }

  /// Describes the outstanding work, for test failure messages.
  @Override
  public String toString() {
    return timers
        + " timers, "
        + background
        + " background tasks, callbacks idle: "
        + callbacks.isIdle();
  }

  @Override
  public Executor executor(Stage stage) {
    Executor executor = executors.get(stage);
    if (executor == null) {
      throw new IllegalArgumentException("the host has no thread pool for tasks of type " + stage);
    }
    return executor;
  }

  @Override
  public Executor spareCallbackExecutor() {
    return environment.spareCallbackExecutor();
  }

  @Override
  public Executor blockingLogExecutor() {
    return environment.blockingLogExecutor();
  }

  @Override
  public Runnable startBlocking(String name, Runnable task) {
    return environment.startBlocking(name, task);
  }

  @Override
  public boolean allowsInlineExecution() {
    return environment.allowsInlineExecution();
  }

  @Override
  public GuardedLogger log(Class<?> owner) {
    return GuardedLogger.of(owner).withContext(guard.logContext());
  }

  @Override
  public void reportBug(String description) {
    log(GuardedEnvironment.class)
        .error(
            new IllegalStateException(description), "this is a bug in Bowline; please report it");
    environment.reportBug(description);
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
}
