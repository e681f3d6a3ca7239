package io.bowline.raft.runtime.exec;

import java.util.function.Consumer;

/**
 * Runs an action on the Raft stage at the earliest requested deadline. Later deadlines are not
 * remembered, so the action must request the next one again.
 *
 * <p>Owned by the Raft stage.
 */
public final class DeadlineTimer {
  public static final long NEVER = Long.MAX_VALUE;

  private final NodeEnvironment environment;
  private final Consumer<Runnable> raftStage;
  private final Runnable due;
  private long set = NEVER;
  private Runnable cancel = () -> {};

  /**
   * Creates an unarmed timer.
   *
   * @param raftStage queues a task for the Raft stage, from the timer thread
   * @param due runs on the Raft stage at the deadline
   */
  public DeadlineTimer(NodeEnvironment environment, Consumer<Runnable> raftStage, Runnable due) {
    this.environment = environment;
    this.raftStage = raftStage;
    this.due = due;
  }

  /** Arms the timer for this deadline, unless it is already armed for an earlier one. */
  public void by(long deadlineNanos) {
    if (deadlineNanos == NEVER || (set != NEVER && set - deadlineNanos <= 0)) {
      return;
    }
    cancel.run();
    set = deadlineNanos;
    cancel = environment.schedule(deadlineNanos, () -> raftStage.accept(this::ring));
  }

  private void ring() {
    long deadline = set;
    set = NEVER;
    if (deadline != NEVER && environment.nanoTime() - deadline < 0) {
      by(deadline); // an earlier timer fired because it was cancelled too late
    } else {
      due.run();
    }
  }

  /** Disarms the timer. */
  public void cancel() {
    cancel.run();
    set = NEVER;
  }
}
