package io.bowline.raft.runtime.exec;

import org.jspecify.annotations.Nullable;

/// A reusable one-shot timer that wakes an actor within a fixed delay. It fires at a multiple of
/// that delay, so that the timers of all groups on a host fire together unless their phases differ.
/// Thread-safe.
public final class WakeupTimer {
  private final NodeEnvironment environment;
  private final long delayNanos;
  private final long phaseNanos;
  private final Runnable wake;
  private volatile boolean due;
  private @Nullable Runnable cancel; // null while unarmed

  /// Creates a timer that is not running yet. When it fires, it marks itself as due and then calls
  /// `wake`.
  public WakeupTimer(NodeEnvironment environment, long delayNanos, Runnable wake) {
    this(environment, delayNanos, 0, wake);
  }

  /// Creates a timer that fires at multiples of the delay plus `phase`, which is any number.
  public WakeupTimer(NodeEnvironment environment, long delayNanos, long phase, Runnable wake) {
    this.environment = environment;
    this.delayNanos = delayNanos;
    this.phaseNanos = Math.floorMod(phase, delayNanos);
    this.wake = wake;
  }

  /// Starts the timer, unless it is already running, or has fired and not been reset.
  public synchronized void arm() {
    if (cancel == null) {
      long now = environment.nanoTime();
      long sinceLastTick = Math.floorMod(now - phaseNanos, delayNanos);
      cancel = environment.schedule(now + delayNanos - sinceLastTick, this::fire);
    }
  }

  private void fire() {
    due = true;
    wake.run();
  }

  public boolean isDue() {
    return due;
  }

  /// Returns whether the timer has fired and, if so, resets it so that it can be armed again.
  public synchronized boolean resetIfDue() {
    if (!due) {
      return false;
    }
    due = false;
    cancel = null;
    return true;
  }

  /// Stops the timer, and makes [#arm] do nothing.
  public synchronized void cancel() {
    if (cancel != null) {
      cancel.run();
    }
    cancel = () -> {};
  }
}
