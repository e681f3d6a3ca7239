package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.client.ClientEnvironment;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.engine.StageExecutor;
import io.bowline.raft.testkit.workload.ForeignCode;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// The runtime environment of one simulated process: a drifting clock, timers that fire slightly
/// late, and an executor for each stage of a node's work, such as writing the log or applying
/// entries.
public final class SimulatedEnvironment implements NodeEnvironment {
  private static final long READ_DELAY_NANOS = 100_000_000L;

  private final Simulation simulation;
  private final ProcessLifetime life;
  private final SimulatedClock clock;
  private final Disk disk;
  private final Prng random;
  private final Prng lateness;
  private final boolean allowsInlineExecution;
  private final Executor callbacks;
  private final StageExecutor spare;
  private int timers;
  private LongSupplier blockingDelayNanos = () -> 0;
  private final Map<Stage, StageExecutor> stages = new EnumMap<>(Stage.class);

  /// Creates an environment in which each executor has one simulated thread and no faults are
  /// injected into callbacks.
  public SimulatedEnvironment(
      Simulation simulation,
      ProcessLifetime life,
      SimulatedClock clock,
      Disk disk,
      Prng random,
      long stageDelay,
      long applyNanos) {
    this(
        simulation,
        life,
        clock,
        disk,
        random,
        stageDelay,
        applyNanos,
        1,
        new ForeignCode(simulation));
  }

  /// Creates the environment of a process.
  ///
  /// @param threads the number of simulated threads per stage
  /// @param userCode injects faults into the callback executor
  public SimulatedEnvironment(
      Simulation simulation,
      ProcessLifetime life,
      SimulatedClock clock,
      Disk disk,
      Prng random,
      long stageDelay,
      long applyNanos,
      int threads,
      ForeignCode userCode) {
    this.simulation = simulation;
    this.life = life;
    this.clock = clock;
    this.disk = disk;
    this.random = random;
    this.lateness = random.split("lateness");
    this.allowsInlineExecution = random.split("lending").nextBoolean();
    int number = 0;
    for (Stage stage : EnumSet.range(Stage.RAFT, Stage.STATE)) {
      Prng own = random.split("stage " + number);
      long work = stage == Stage.APPLY ? applyNanos : 0;
      stages.put(
          stage, new StageExecutor(simulation, life, number++, threads, stageDelay, work, own));
    }
    // Reads on views are slow, so that restores and closes often find a view open.
    Prng reads = random.split("reads");
    stages.put(
        Stage.READ,
        new StageExecutor(simulation, life, number + 1, threads, READ_DELAY_NANOS, 0, reads));
    Prng late = random.split("spare callbacks");
    this.spare = new StageExecutor(simulation, life, number, threads, stageDelay, 0, late);
    StageExecutor calling = stage(Stage.CALLBACK);
    this.callbacks =
        task -> {
          userCode.executes();
          calling.execute(task);
        };
  }

  @Override
  public long nanoTime() {
    return clock.read(simulation.now());
  }

  @Override
  public long currentTimeMillis() {
    return clock.wallMillis(simulation.now());
  }

  @Override
  public Runnable schedule(long deadlineNanos, Runnable task) {
    long time = clock.trueTimeOf(deadlineNanos, simulation.now());
    // The timer is scheduled slightly late, because real timers never fire exactly on time.
    Timer timer = new Timer(deadlineNanos, task);
    timers++;
    simulation.at(time + lateness.exponential(50_000), timer);
    return timer::end;
  }

  /// Sets the source of the time after which each task of [#startBlocking] runs.
  public void setBlockingDelay(LongSupplier nanos) {
    blockingDelayNanos = nanos;
  }

  /// Ignores an interrupt, because it cannot recall a request that is on its way.
  @Override
  public Runnable startBlocking(String name, Runnable task) {
    simulation.at(
        simulation.now() + blockingDelayNanos.getAsLong(),
        new Event(Event.Kind.TURN, life) {
          @Override
          public void happen() {
            simulation.run(task);
          }
        });
    return () -> {};
  }

  /// Returns the number of timers that have neither fired nor been cancelled.
  public int timers() {
    return timers;
  }

  /// Returns the number of pending tasks on all of the process's executors.
  public int tasks() {
    int all = spare.waiting();
    for (StageExecutor stage : stages.values()) {
      all += stage.waiting();
    }
    return all;
  }

  /// Unblocks all tasks that a fault has blocked.
  public void unblockTasks() {
    stages.values().forEach(StageExecutor::release);
  }

  /// Returns whether a task is, or is about to be, blocked in user code or slow I/O.
  public boolean hasBlockedTask() {
    return stage(Stage.APPLY).stands()
        || stage(Stage.CALLBACK).stands()
        || stage(Stage.BACKGROUND).stands()
        || stage(Stage.STATE).stands();
  }

  /// Returns the length of the longest task queue among the process's executors.
  public int maxQueueLength() {
    int max = 0;
    for (StageExecutor stage : stages.values()) {
      max = Math.max(max, stage.waiting());
    }
    return max;
  }

  @Override
  public Executor executor(Stage stage) {
    return stage == Stage.CALLBACK ? callbacks : stage(stage);
  }

  /// Returns the executor that runs callbacks when the regular callback executor is blocked or
  /// rejects a task.
  @Override
  public Executor spareCallbackExecutor() {
    return spare;
  }

  /// Returns a stage's executor, so that a fault can block it. Stages that have their own pools
  /// only to avoid queueing share an executor here, so that a fault blocks all work of one kind.
  public StageExecutor stage(Stage stage) {
    StageExecutor executor =
        stages.get(
            switch (stage) {
              case RESTORE, LIFECYCLE -> Stage.STATE;
              case MAINTENANCE -> Stage.BACKGROUND;
              default -> stage;
            });
    if (executor == null) {
      throw new AssertionError("no executor for " + stage);
    }
    return executor;
  }

  @Override
  public boolean allowsInlineExecution() {
    return allowsInlineExecution;
  }

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public void reportBug(String description) {
    throw simulation.failure("LEGAL_TRANSITION", description);
  }

  @Override
  public RandomGenerator random(String purpose) {
    return random.split("for " + purpose);
  }

  /// Adapts this environment for a client, which has one executor and no disk.
  public ClientEnvironment forClient() {
    Prng jitter = random.split("client");
    return new ClientEnvironment() {
      @Override
      public long nanoTime() {
        return SimulatedEnvironment.this.nanoTime();
      }

      @Override
      public Runnable schedule(long deadlineNanos, Runnable task) {
        Executor executor = executor();
        return SimulatedEnvironment.this.schedule(deadlineNanos, () -> executor.execute(task));
      }

      @Override
      public Executor executor() {
        return SimulatedEnvironment.this.executor(Stage.CALLBACK);
      }

      @Override
      public RandomGenerator random() {
        return jitter;
      }
    };
  }

  private final class Timer extends Event {
    private final long deadline;
    private final Runnable task;
    private boolean ended;

    Timer(long deadline, Runnable task) {
      super(Kind.TIMER, life);
      this.deadline = deadline;
      this.task = task;
    }

    /// Marks the timer as fired or cancelled.
    void end() {
      timers -= ended ? 0 : 1;
      ended = true;
      cancel();
    }

    @Override
    public void happen() {
      // The deadline may not have been reached yet, if the machine's clock slowed down or stopped
      // after the timer was scheduled.
      if (nanoTime() - deadline < 0) {
        simulation.at(clock.trueTimeOf(deadline, simulation.now()), this);
        return;
      }
      end();
      simulation.run(task);
    }
  }
}
