package io.bowline.raft.runtime.exec;

import org.jspecify.annotations.Nullable;

/** A reusable one-shot timer that wakes an actor after a fixed delay. Thread-safe. */
public final class WakeupTimer {
  private final NodeEnvironment environment;
  private final long afterNanos;
  private final Runnable wake;
  private volatile boolean due;
  private @Nullable Runnable cancel; // null while unarmed

  /** Creates an unarmed timer. When it fires, it becomes due and then runs {@code wake}. */
  public WakeupTimer(NodeEnvironment environment, long afterNanos, Runnable wake) {
    this.environment = environment;
    this.afterNanos = afterNanos;
    this.wake = wake;
  }

  /** Arms the timer, unless it is already armed or due. */
  public synchronized void set() {
    if (cancel == null) {
      cancel = environment.schedule(environment.nanoTime() + afterNanos, this::ring);
    }
  }

  private void ring() {
    due = true;
    wake.run();
  }

  public boolean isDue() {
    return due;
  }

  /** Returns whether the timer has fired and, if so, resets it so that it can be armed again. */
  public synchronized boolean take() {
    if (!due) {
      return false;
    }
    due = false;
    cancel = null;
    return true;
  }

  public synchronized void cancel() {
    if (cancel != null) {
      cancel.run();
    }
  }
}
