package io.bowline.raft.runtime.exec;

import org.jspecify.annotations.Nullable;

/**
 * A reusable one-shot timer that wakes an actor within a fixed delay. It fires at a multiple of
 * that delay, so that the timers of all groups on a host fire together. Thread-safe.
 */
public final class WakeupTimer {
  private final NodeEnvironment environment;
  private final long delayNanos;
  private final Runnable wake;
  private volatile boolean due;
  private @Nullable Runnable cancel; // null while unarmed

  /**
   * Creates a timer that is not running yet. When it fires, it marks itself as due and then calls
   * {@code wake}.
   */
  public WakeupTimer(NodeEnvironment environment, long delayNanos, Runnable wake) {
    this.environment = environment;
    this.delayNanos = delayNanos;
    this.wake = wake;
  }

  /** Starts the timer, unless it is already running, or has fired and not been reset. */
  public synchronized void arm() {
    if (cancel == null) {
      long now = environment.nanoTime();
      cancel = environment.schedule(now + delayNanos - Math.floorMod(now, delayNanos), this::fire);
    }
  }

  private void fire() {
    due = true;
    wake.run();
  }

  public boolean isDue() {
    return due;
  }

  /** Returns whether the timer has fired and, if so, resets it so that it can be armed again. */
  public synchronized boolean resetIfDue() {
    if (!due) {
      return false;
    }
    due = false;
    cancel = null;
    return true;
  }

  /** Stops the timer, and makes {@link #arm} do nothing. */
  public synchronized void cancel() {
    if (cancel != null) {
      cancel.run();
    }
    cancel = () -> {};
  }
}
