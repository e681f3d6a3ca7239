package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.simulation.Simulation;

/** Counts the calls that clients are still waiting for, and their bytes. */
public final class InFlightCallCounter {
  /**
   * A node retains a call until its callback returns, at most this long after the caller sees the
   * outcome.
   */
  private static final long LATE_NANOS = 10_000_000;

  private final Simulation simulation;
  private int count;
  private long bytes;

  /**
   * Start of the current time window. Completed calls are counted for this window and the previous
   * one.
   */
  private long since;

  private int lately;
  private long latelyBytes;
  private int before;
  private long beforeBytes;

  InFlightCallCounter(Simulation simulation) {
    this.simulation = simulation;
  }

  void asked() {
    count++;
  }

  void sent(long length) {
    bytes += length;
  }

  void ended(long length) {
    long passed = simulation.now() - since;
    if (passed >= LATE_NANOS) {
      boolean counts = passed < 2 * LATE_NANOS;
      before = counts ? lately : 0;
      beforeBytes = counts ? latelyBytes : 0;
      since = simulation.now();
      lately = 0;
      latelyBytes = 0;
    }
    count--;
    bytes -= length;
    lately++;
    latelyBytes += length;
  }

  public int count() {
    return count;
  }

  public long bytes() {
    return bytes;
  }

  private boolean isLately() {
    return simulation.now() - since < 2 * LATE_NANOS;
  }

  /** Counts in-flight calls plus recently completed calls that a node may still retain. */
  public int heldCount() {
    return count + (isLately() ? lately + before : 0);
  }

  /** Returns the bytes of the calls in {@link #heldCount()}. */
  public long heldBytes() {
    return bytes + (isLately() ? latelyBytes + beforeBytes : 0);
  }
}
