package io.bowline.raft.runtime.exec;

import java.util.function.Consumer;

/// Runs an action on the Raft stage at the earliest requested deadline. Later deadlines are not
/// remembered, so the action must request the next one again.
///
/// Owned by the Raft stage.
public final class DeadlineTimer {
  public static final long NEVER = Long.MAX_VALUE;

  private final NodeEnvironment environment;
  private final Consumer<Runnable> raftStage;
  private final Runnable action;
  private long armedDeadline = NEVER;
  private Runnable cancel = () -> {};

  /// Creates an unarmed timer.
  ///
  /// @param raftStage queues a task for the Raft stage, from the timer thread
  /// @param action runs on the Raft stage at the deadline
  public DeadlineTimer(NodeEnvironment environment, Consumer<Runnable> raftStage, Runnable action) {
    this.environment = environment;
    this.raftStage = raftStage;
    this.action = action;
  }

  /// Arms the timer for this deadline, unless it is already armed for an earlier one.
  public void fireBy(long deadlineNanos) {
    if (deadlineNanos == NEVER || (armedDeadline != NEVER && armedDeadline - deadlineNanos <= 0)) {
      return;
    }
    cancel.run();
    armedDeadline = deadlineNanos;
    cancel = environment.schedule(deadlineNanos, () -> raftStage.accept(this::fire));
  }

  private void fire() {
    long deadline = armedDeadline;
    armedDeadline = NEVER;
    if (deadline != NEVER && environment.nanoTime() - deadline < 0) {
      // The deadline has not been reached: this call came from an older timer that was cancelled
      // too late. Arm the timer again.
      fireBy(deadline);
    } else {
      action.run();
    }
  }

  /// Disarms the timer.
  public void cancel() {
    cancel.run();
    armedDeadline = NEVER;
  }
}
