package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.simulation.Simulation;

/** Counts the calls that have no outcome yet, and their bytes, as their callers know them. */
public final class InFlightCallCounter {
  /** A node holds a call until its callback is over: so much later than its caller, at most. */
  private static final long LATE_NANOS = 10_000_000;

  private final Simulation simulation;
  private int count;
  private long bytes;

  /** Those that have ended since then, and those of as long a time before. */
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

  /** How many there are. */
  public int count() {
    return count;
  }

  public long bytes() {
    return bytes;
  }

  private boolean isLately() {
    return simulation.now() - since < 2 * LATE_NANOS;
  }

  /** With those that a node may still hold. */
  public int heldCount() {
    return count + (isLately() ? lately + before : 0);
  }

  /** Likewise. */
  public long heldBytes() {
    return bytes + (isLately() ? latelyBytes + beforeBytes : 0);
  }
}
