package io.bowline.raft.runtime.exec;

import java.util.function.Consumer;

/**
 * A time at which the raft stage has something to do. A later deadline than the one that is set
 * needs no new timer: what is done at the earlier one asks for the later one again.
 */
public final class DeadlineTimer {
  public static final long NEVER = Long.MAX_VALUE;

  private final NodeEnvironment environment;
  private final Consumer<Runnable> raftStage;
  private final Runnable due;
  private long set = NEVER;
  private Runnable cancel = () -> {};

  /**
   * Not set yet.
   *
   * @param raftStage has a task done there, from the timer's thread
   * @param due runs there when the time has come
   */
  public DeadlineTimer(NodeEnvironment environment, Consumer<Runnable> raftStage, Runnable due) {
    this.environment = environment;
    this.raftStage = raftStage;
    this.due = due;
  }

  /** Rings at that time at the latest. */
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
      by(deadline); // what rang was an earlier timer, cancelled too late
    } else {
      due.run();
    }
  }

  /** It rings no more. */
  public void cancel() {
    cancel.run();
    set = NEVER;
  }
}
