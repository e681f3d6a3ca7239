package io.bowline.raft.runtime.request;

/**
 * Estimates the time to apply a batch as a fixed cost, such as a transaction commit, plus a cost
 * per entry.
 *
 * <p>An exponentially weighted linear regression over recent batches separates the two. With only
 * the mean cost per entry, a state machine whose commit takes 25 ms would be stuck at two entries
 * per batch.
 *
 * <p>Written by the apply stage and readable from any thread.
 */
final class ApplyCostModel {
  private static final int FEW = 64;
  private static final int MOST_GROWTH = 16;

  /** The factor by which each new sample reduces the weight of earlier samples. */
  private static final double KEPT = 15 / 16.0;

  /** The minimum relative variance in batch size that the regression needs. */
  private static final double LEAST_SPREAD = 1e-3;

  private final long turnNanos;

  // Weighted sums over recent batches.
  private double turns;
  private double entries;
  private double squares;
  private double nanos;
  private double products;

  private volatile double nanosATurn;
  private volatile double nanosEach;
  private volatile long fits = FEW;

  /** Creates a model that sizes batches to take the given time. */
  ApplyCostModel(long turnNanos) {
    this.turnNanos = turnNanos;
  }

  /** Records a batch's entry count and its duration in nanoseconds. */
  void add(long count, long took) {
    turns = turns * KEPT + 1;
    entries = entries * KEPT + count;
    squares = squares * KEPT + (double) count * count;
    nanos = nanos * KEPT + took;
    products = products * KEPT + (double) count * took;
    double spread = turns * squares - entries * entries;
    if (spread < LEAST_SPREAD * entries * entries) {
      nanosATurn = 0;
      nanosEach = nanos / entries;
      long least = count == 1 ? 2 : 1; // try two entries, to expose a fixed cost
      fits = Math.max(least, fitting((double) turnNanos, count));
    } else {
      double each = (turns * products - entries * nanos) / spread;
      nanosEach = Math.max(0, Math.min(each, nanos / entries));
      nanosATurn = (nanos - nanosEach * entries) / turns;
      fits = fitting(Math.max(turnNanos - nanosATurn, nanosATurn), count);
    }
  }

  /** The number of entries that fit into the time, with limited growth over the last batch. */
  private long fitting(double time, long count) {
    long most = MOST_GROWTH * Math.max(FEW, count);
    return nanosEach * most <= time ? most : Math.max(1, (long) (time / nanosEach));
  }

  /**
   * The entry limit for the next batch, sized so that the fixed cost is at most about half of its
   * time.
   */
  long fits() {
    return fits;
  }

  /** Estimates the nanoseconds to apply this many entries, over as many batches as they need. */
  double of(long count) {
    return nanosEach * count + nanosATurn * Math.ceil((double) count / fits);
  }
}
