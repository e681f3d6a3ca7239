package io.bowline.raft.testkit.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/// The simulated executor of one stage (a part of a node's work, such as log writes or apply) in
/// one process. Each task runs as one event.
///
/// Tasks of one executor start in order. Random delays and the event queue's tie-breaker decide how
/// executors interleave. A task that a fault has blocked occupies one of the executor's simulated
/// threads.
public final class StageExecutor extends Event implements Executor {
  private final Simulation simulation;
  private final int stage;
  private final int threads;
  private final long meanDelay;
  private final long workNanos;
  private final Prng random;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final List<BlockedTask> blockedTasks = new ArrayList<>();
  private boolean queued;
  private long blockNextNanos;
  private long blockEachNanos;

  /// Creates an executor.
  ///
  /// @param threads how many tasks can be blocked before the others must wait
  /// @param meanDelay mean scheduling delay in nanoseconds, applied to one task in four
  /// @param workNanos mean duration of a task, whose effects appear at its end
  public StageExecutor(
      Simulation simulation,
      ProcessLifetime life,
      int stage,
      int threads,
      long meanDelay,
      long workNanos,
      Prng random) {
    super(Kind.TURN, life);
    this.simulation = simulation;
    this.stage = stage;
    this.threads = threads;
    this.meanDelay = meanDelay;
    this.workNanos = workNanos;
    this.random = random;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    scheduleIfReady();
  }

  /// Returns the number of queued or blocked tasks.
  public int waiting() {
    return tasks.size() + blockedTasks.size();
  }

  /// Returns whether an injected fault is blocking a task of this executor, or will block the next
  /// one.
  public boolean stands() {
    return !blockedTasks.isEmpty() || blockNextNanos > 0 || blockEachNanos > 0;
  }

  /// Makes the next task hang for `nanos` of simulated time before it runs, as if it were stuck in
  /// user code.
  public void nextStands(long nanos) {
    blockNextNanos = nanos;
  }

  /// Blocks every task for `nanos`; 0 turns this off.
  public void eachStands(long nanos) {
    blockEachNanos = nanos;
  }

  /// Unblocks all tasks and stops blocking new ones.
  public void release() {
    blockNextNanos = 0;
    blockEachNanos = 0;
    for (BlockedTask blocked : List.copyOf(blockedTasks)) {
      blockedTasks.remove(blocked);
      blocked.cancel();
      block(blocked.task, 0);
    }
  }

  private void scheduleIfReady() {
    if (!queued && !tasks.isEmpty() && blockedTasks.size() < threads) {
      queued = true;
      scheduleNextTask();
    }
  }

  private void scheduleNextTask() {
    // Delay only one task in four. The random order of simultaneous events already produces most
    // thread interleavings.
    long delay = meanDelay > 0 && random.nextInt(4) == 0 ? random.exponential(meanDelay) : 0;
    long work = workNanos > 0 ? random.nextLong(2 * workNanos) : 0;
    simulation.at(simulation.now() + delay + work, this);
  }

  @Override
  public void happen() {
    queued = false;
    if (blockedTasks.size() >= threads) {
      // All simulated threads are blocked. The executor is rescheduled when one of them finishes.
      return;
    }
    Runnable task = tasks.remove();
    long blockNanos = Math.max(blockNextNanos, blockEachNanos);
    blockNextNanos = 0;
    if (blockNanos > 0) {
      block(task, blockNanos);
    } else {
      simulation.runOn(this, task);
    }
    if (!isCancelled()) {
      scheduleIfReady();
    }
  }

  private void block(Runnable task, long nanos) {
    BlockedTask blocked = new BlockedTask(task);
    blockedTasks.add(blocked);
    simulation.at(simulation.now() + nanos, blocked);
  }

  @Override
  public long fingerprint() {
    return ((long) stage << 32) | tasks.size();
  }

  @Override
  public String describe() {
    return "stage " + stage + ", " + tasks.size() + " tasks";
  }

  /// A task that is delayed as if it were blocked in user code.
  private final class BlockedTask extends Event {
    private final Runnable task;

    BlockedTask(Runnable task) {
      super(Kind.TURN, ownLife());
      this.task = task;
    }

    @Override
    public void happen() {
      blockedTasks.remove(this);
      simulation.runOn(StageExecutor.this, task);
      if (!StageExecutor.this.isCancelled()) {
        scheduleIfReady();
      }
    }

    @Override
    public String describe() {
      return "stage " + stage + ", blocked task resumes";
    }
  }

  private ProcessLifetime ownLife() {
    ProcessLifetime life = life();
    if (life == null) {
      throw new AssertionError("stage executor has no process");
    }
    return life;
  }
}
