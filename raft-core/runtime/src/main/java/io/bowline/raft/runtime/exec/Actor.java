package io.bowline.raft.runtime.exec;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.Executor;

/// Base class for a stage: processes queued work on a shared executor, on one thread at a time.
///
/// An actor is idle, scheduled, running or retired. Waking it submits a task only if it is idle.
/// Each iteration does a bounded amount of work. If work remains, the actor goes to the back of the
/// executor's queue, so that it cannot starve other actors.
///
/// State transitions are atomic, and each iteration happens before the next.
public abstract class Actor implements Runnable {
  private static final int MAX_INLINE_ITERATIONS = 4;

  private static final int IDLE = 0;
  private static final int SCHEDULED = 1;
  private static final int RUNNING = 2;
  private static final int RETIRING = 3;
  private static final int RETIRED = 4;
  private static final VarHandle STATE;
  private static final VarHandle ITERATIONS;

  static {
    try {
      STATE = MethodHandles.lookup().findVarHandle(Actor.class, "state", int.class);
      ITERATIONS = MethodHandles.lookup().findVarHandle(Actor.class, "iterations", long.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private final Executor executor;
  private volatile long iterations;
  private volatile int state = IDLE;
  private volatile boolean outOfMemory;
  private volatile Runnable whenRetired = () -> {};

  public Actor(Executor executor) {
    this.executor = executor;
  }

  /// Schedules an iteration if the actor is idle. Call it after queueing work. Thread-safe.
  public final void wake() {
    if (state == IDLE && STATE.compareAndSet(this, IDLE, SCHEDULED)) {
      boolean accepted = false;
      try {
        executor.execute(this);
        accepted = true;
      } finally {
        if (!accepted) { // the executor rejected the task; let the next wake() retry
          // Return to IDLE only if still SCHEDULED, because the executor may have run the task
          // before it threw.
          STATE.compareAndSet(this, SCHEDULED, IDLE);
        }
      }
    }
  }

  /// Like [#wake], but runs an idle actor on the calling thread to save a thread switch. After a
  /// few iterations the remaining work moves to the executor. Only for library and transport
  /// threads.
  public final void wakeOnCallingThread() {
    int iterations = 0;
    while (iterations < MAX_INLINE_ITERATIONS && tryStart(IDLE)) {
      runAndRelease();
      if (!hasWork()) {
        return;
      }
      iterations++;
    }
    if (iterations > 0) {
      wake();
    }
  }

  private boolean tryStart(int from) {
    return state == from && STATE.compareAndSet(this, from, RUNNING);
  }

  /// Called by the executor. Does nothing unless scheduled, so running a task twice is harmless.
  @Override
  public final void run() {
    if (!tryStart(SCHEDULED)) {
      return;
    }
    runAndRelease();
    if (hasWork()) {
      wake();
    }
  }

  /// Runs one iteration. Wakeups during it are ignored, so the caller must recheck [#hasWork].
  private void runAndRelease() {
    try {
      runIteration();
    } catch (Throwable e) {
      fail(e);
    } finally {
      ITERATIONS.setRelease(this, iterations + 1);

      if (!STATE.compareAndSet(this, RUNNING, IDLE)) {
        state = RETIRED;
        whenRetired.run();
      }
    }
    afterIteration();
  }

  /// Runs after an iteration has been counted, possibly while the next one runs.
  protected void afterIteration() {}

  @SuppressWarnings("ReferenceEquality") // compares identities
  private void fail(Throwable cause) {
    try {
      onFailure(cause);
    } catch (Throwable e) {
      if (e instanceof OutOfMemoryError) {
        outOfMemory = true;
      } else if (e != cause) { // keep the first failure as the primary one
        cause.addSuppressed(e);
      }
    }
  }

  /// Prevents further iterations.
  ///
  /// @param onStopped runs immediately if no iteration is in progress, otherwise on that
  ///   iteration's thread when it ends
  public final void retire(Runnable onStopped) {
    whenRetired = onStopped;
    while (true) {
      int current = state;
      if (current == RETIRING || current == RETIRED) {
        return;
      }
      int next = current == RUNNING ? RETIRING : RETIRED;
      if (STATE.compareAndSet(this, current, next)) {
        if (next == RETIRED) {
          onStopped.run();
        }
        return;
      }
    }
  }

  /// Whether the actor is retired, or idle with no queued work. Used to verify shutdown.
  public final boolean isIdle() {
    int current = state;
    return current == RETIRED || (current == IDLE && !hasWork());
  }

  /// Whether an iteration is running. Thread-safe.
  final boolean isRunning() {
    return state == RUNNING;
  }

  /// Whether an iteration is scheduled or running. Thread-safe.
  public final boolean isAwake() {
    int current = state;
    return current != IDLE && current != RETIRED;
  }

  /// Whether [#onFailure] ran out of memory, so that it may not have halted the node. Thread-safe.
  public final boolean lackedMemoryToHalt() {
    return outOfMemory;
  }

  /// The number of finished iterations. Thread-safe.
  public final long iterations() {
    return iterations;
  }

  /// Processes a bounded amount of queued work.
  public abstract void runIteration();

  /// Handles an exception from an iteration, which indicates a bug in the library or in user code.
  public abstract void onFailure(Throwable cause);

  /// Whether another iteration is needed.
  public abstract boolean hasWork();
}
