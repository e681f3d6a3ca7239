package io.bowline.raft.testkit.engine;

/// The lifetime of one simulated process, from start to exit. Its events are deferred while it is
/// paused and dropped once it is dead.
public final class ProcessLifetime {
  private final int slot;
  private final int number;
  private boolean dead;
  private long pausedUntil;

  public ProcessLifetime(int slot, int number) {
    this.slot = slot;
    this.number = number;
  }

  /// Returns the machine's index in the simulation. Nodes come first, then clients.
  public int slot() {
    return slot;
  }

  /// Returns 1 for the first process started on its machine, 2 after the first restart, and so on.
  public int number() {
    return number;
  }

  public boolean isDead() {
    return dead;
  }

  public void end() {
    dead = true;
  }

  public long pausedUntil() {
    return pausedUntil;
  }

  public void pauseUntil(long time) {
    pausedUntil = Math.max(pausedUntil, time);
  }
}
