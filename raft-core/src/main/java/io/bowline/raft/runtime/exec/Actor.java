package io.bowline.raft.runtime.exec;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.Executor;

/**
 * Base class for a stage: processes queued work on a shared executor, on one thread at a time.
 *
 * <p>An actor is idle, scheduled, running or retired. Waking it submits a task only if it is idle.
 * Each iteration does a bounded amount of work. If work remains, the actor goes to the back of the
 * executor's queue, so that it cannot starve other actors.
 *
 * <p>State transitions are atomic, and each iteration happens before the next.
 */
public abstract class Actor implements Runnable {
  private static final int MOST_BORROWED_TURNS = 4;

  private static final int ASLEEP = 0;
  private static final int HANDED_OVER = 1;
  private static final int IN_TURN = 2;
  private static final int LAST_TURN = 3;
  private static final int RETIRED = 4;
  private static final VarHandle STATE;

  static {
    try {
      STATE = MethodHandles.lookup().findVarHandle(Actor.class, "state", int.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private final Executor executor;
  private volatile int state = ASLEEP;
  private volatile Runnable whenRetired = () -> {};

  public Actor(Executor executor) {
    this.executor = executor;
  }

  /** Schedules an iteration if the actor is idle. Call it after queueing work. Thread-safe. */
  public final void wake() {
    if (state == ASLEEP && STATE.compareAndSet(this, ASLEEP, HANDED_OVER)) {
      boolean taken = false;
      try {
        executor.execute(this);
        taken = true;
      } finally {
        if (!taken) { // let the next wake() retry
          // Use a CAS, because the executor may have run the task before it threw.
          STATE.compareAndSet(this, HANDED_OVER, ASLEEP);
        }
      }
    }
  }

  /**
   * Like {@link #wake}, but runs an idle actor on the calling thread to save a thread switch. After
   * a few iterations the remaining work moves to the executor. Only for library and transport
   * threads.
   */
  public final void wakeHere() {
    int turns = 0;
    while (turns < MOST_BORROWED_TURNS && begins(ASLEEP)) {
      turnAndRest();
      if (!hasWork()) {
        return;
      }
      turns++;
    }
    if (turns > 0) {
      wake();
    }
  }

  private boolean begins(int from) {
    return state == from && STATE.compareAndSet(this, from, IN_TURN);
  }

  /** Called by the executor. Does nothing unless scheduled, so running a task twice is harmless. */
  @Override
  public final void run() {
    if (!begins(HANDED_OVER)) {
      return;
    }
    turnAndRest();
    if (hasWork()) {
      wake();
    }
  }

  /**
   * Runs one iteration. Wakeups during it are ignored, so the caller must recheck {@link #hasWork}.
   */
  private void turnAndRest() {
    try {
      turn();
    } catch (Throwable e) {
      fail(e);
    } finally {
      if (!STATE.compareAndSet(this, IN_TURN, ASLEEP)) {
        state = RETIRED;
        whenRetired.run();
      }
    }
  }

  private void fail(Throwable cause) {
    try {
      failed(cause);
    } catch (Throwable e) {
      if (e != cause) { // keep the first failure as the primary one
        cause.addSuppressed(e);
      }
    }
  }

  /**
   * Prevents further iterations.
   *
   * @param whenStill runs immediately if no iteration is in progress, otherwise on that iteration's
   *     thread when it ends
   */
  public final void retire(Runnable whenStill) {
    whenRetired = whenStill;
    while (true) {
      int now = state;
      if (now == LAST_TURN || now == RETIRED) {
        return;
      }
      int next = now == IN_TURN ? LAST_TURN : RETIRED;
      if (STATE.compareAndSet(this, now, next)) {
        if (next == RETIRED) {
          whenStill.run();
        }
        return;
      }
    }
  }

  /** Whether the actor is retired, or idle with no queued work. Used to verify shutdown. */
  public final boolean isStill() {
    int now = state;
    return now == RETIRED || (now == ASLEEP && !hasWork());
  }

  /** Processes a bounded amount of queued work. */
  public abstract void turn();

  /**
   * Handles an exception from an iteration, which indicates a bug in the library or in user code.
   */
  public abstract void failed(Throwable cause);

  /** Whether another iteration is needed. */
  public abstract boolean hasWork();
}
