package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/**
 * One node's view of the host's environment. It retries rejected stage tasks, runs callbacks
 * through a {@link CallbackExecutor}, catches exceptions from timers and background tasks, and
 * counts outstanding work so that shutdown can be verified.
 *
 * <p>Thread-safe; all stages share it.
 */
public final class GuardedEnvironment implements NodeEnvironment {
  private static final long ASKED_AGAIN_NANOS = 10_000_000L;

  private final NodeEnvironment environment;
  private final UserCodeGuard foreign;
  private final CallbackExecutor callbacks;
  private final Map<Stage, Executor> executors = new EnumMap<>(Stage.class);
  private final AtomicInteger timers = new AtomicInteger();
  private final AtomicInteger background = new AtomicInteger();

  /** Wraps the host's environment for one node. */
  public GuardedEnvironment(NodeEnvironment environment, GroupId group, NodeId node) {
    this.environment = environment;
    this.foreign = new UserCodeGuard(environment, group, node);
    this.callbacks = new CallbackExecutor(this, environment.executor(Stage.CALLBACK), foreign);
    for (Stage stage : Stage.values()) {
      executors.put(stage, new Stubborn(environment.executor(stage), "the executor of " + stage));
    }
    executors.put(Stage.CALLBACK, callbacks);
    executors.put(Stage.BACKGROUND, new Background(environment.executor(Stage.BACKGROUND)));
  }

  /** The guard for this node's calls into user code. */
  public UserCodeGuard foreign() {
    return foreign;
  }

  /** Retries rejected tasks, because a lost task would leave its stage asleep forever. */
  private final class Stubborn implements Executor {
    private final Executor asked;
    private final String name;

    Stubborn(Executor asked, String name) {
      this.asked = asked;
      this.name = name;
    }

    @Override
    public void execute(Runnable task) {
      Throwable e = UserCodeGuard.attempt(() -> asked.execute(task));
      if (e != null) {
        foreign.tell(name + " rejected a task; retrying every 10 ms", e);
        schedule(nanoTime() + ASKED_AGAIN_NANOS, () -> execute(task));
      }
    }
  }

  /** Counts background tasks and logs their exceptions. A fatal JVM error halts the node. */
  private final class Background implements Executor {
    private final Executor asked;

    Background(Executor asked) {
      this.asked = asked;
    }

    @Override
    public void execute(Runnable task) {
      background.incrementAndGet();
      boolean taken = false;
      try {
        asked.execute(
            () -> {
              try {
                foreign.call("background work", task);
              } finally {
                background.decrementAndGet();
              }
            });
        taken = true;
      } finally {
        if (!taken) {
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
  public void pause(long nanos) {
    environment.pause(nanos);
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    Timer timer = new Timer(task);
    timers.incrementAndGet();
    boolean set = false;
    try {
      timer.cancel = environment.schedule(deadlineNanos, timer);
      set = true;
    } finally {
      if (!set) {
        timer.end();
      }
    }
    return timer::cancel;
  }

  /** A scheduled task that counts as outstanding until it fires or is cancelled. */
  private final class Timer implements Runnable {
    private final Runnable task;
    private final AtomicInteger ended = new AtomicInteger();
    private volatile Runnable cancel = () -> {};

    Timer(Runnable task) {
      this.task = task;
    }

    boolean end() {
      if (ended.getAndSet(1) != 0) {
        return false;
      }
      timers.decrementAndGet();
      return true;
    }

    @Override
    public void run() {
      if (end()) {
        foreign.call("a timer", task);
      }
    }

    void cancel() {
      if (end()) {
        cancel.run();
      }
    }
  }

  /** The number of outstanding timers and background tasks, plus one if callbacks are pending. */
  public int underWay() {
    return timers.get() + background.get() + (callbacks.isStill() ? 0 : 1);
  }

  /** Describes the outstanding work, for test failure messages. */
  @Override
  public String toString() {
    return timers
        + " timers, "
        + background
        + " background tasks, callbacks idle: "
        + callbacks.isStill();
  }

  @Override
  public Executor executor(Stage stage) {
    Executor executor = executors.get(stage);
    if (executor == null) {
      throw new IllegalArgumentException("no executor for stage " + stage);
    }
    return executor;
  }

  @Override
  public Executor spareCallbacks() {
    return environment.spareCallbacks();
  }

  @Override
  public boolean lendsThreads() {
    return environment.lendsThreads();
  }

  @Override
  public GuardedLogger log(Class<?> owner) {
    return GuardedLogger.of(owner).about(foreign.subject());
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
