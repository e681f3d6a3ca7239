package io.bowline.raft.runtime.exec;

import org.jspecify.annotations.Nullable;

/** A timer that gives an actor something to do, once each time it is set. Any thread. */
public final class WakeupTimer {
  private final NodeEnvironment environment;
  private final long afterNanos;
  private final Runnable wake;
  private volatile boolean due;
  private @Nullable Runnable cancel; // null while it is not set

  /** Not set yet; {@code wake} wakes the actor, which then finds it due. */
  public WakeupTimer(NodeEnvironment environment, long afterNanos, Runnable wake) {
    this.environment = environment;
    this.afterNanos = afterNanos;
    this.wake = wake;
  }

  /** Due after its time from now on; one that is set already stays as it is. */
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

  /** Whether it is due; if so, it may be set again. */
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
