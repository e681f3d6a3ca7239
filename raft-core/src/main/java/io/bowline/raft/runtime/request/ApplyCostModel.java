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
  private static final int INITIAL_BATCH_SIZE = 64;
  private static final int MAX_GROWTH = 16;

  /** The factor by which each new sample reduces the weight of earlier samples. */
  private static final double DECAY = 15 / 16.0;

  /** The minimum relative variance in batch size that the regression needs. */
  private static final double MIN_RELATIVE_VARIANCE = 1e-3;

  private final long targetBatchNanos;

  // Weighted sums over recent batches.
  private double batches;
  private double entries;
  private double squares;
  private double nanos;
  private double products;

  private volatile double nanosPerBatch;
  private volatile double nanosPerEntry;
  private volatile long batchLimit = INITIAL_BATCH_SIZE;

  /** Creates a model that sizes batches to take the given time. */
  ApplyCostModel(long targetBatchNanos) {
    this.targetBatchNanos = targetBatchNanos;
  }

  /** Records a batch's entry count and its duration in nanoseconds. */
  void add(long count, long durationNanos) {
    batches = batches * DECAY + 1;
    entries = entries * DECAY + count;
    squares = squares * DECAY + (double) count * count;
    nanos = nanos * DECAY + durationNanos;
    products = products * DECAY + (double) count * durationNanos;
    double spread = batches * squares - entries * entries;
    if (spread < MIN_RELATIVE_VARIANCE * entries * entries) {
      nanosPerBatch = 0;
      nanosPerEntry = nanos / entries;
      // After a one-entry batch, allow two: only different sizes reveal the fixed cost per batch.
      long minimum = count == 1 ? 2 : 1;
      batchLimit = Math.max(minimum, entriesWithin((double) targetBatchNanos, count));
    } else {
      double slope = (batches * products - entries * nanos) / spread;
      nanosPerEntry = Math.max(0, Math.min(slope, nanos / entries));
      nanosPerBatch = (nanos - nanosPerEntry * entries) / batches;
      batchLimit = entriesWithin(Math.max(targetBatchNanos - nanosPerBatch, nanosPerBatch), count);
    }
  }

  /** The number of entries that fit into the time, with limited growth over the last batch. */
  private long entriesWithin(double time, long count) {
    long maximum = MAX_GROWTH * Math.max(INITIAL_BATCH_SIZE, count);
    return nanosPerEntry * maximum <= time ? maximum : Math.max(1, (long) (time / nanosPerEntry));
  }

  /**
   * The entry limit for the next batch, sized so that the fixed cost is at most about half of its
   * time.
   */
  long batchLimit() {
    return batchLimit;
  }

  /** Estimates the nanoseconds to apply this many entries, over as many batches as they need. */
  double estimateNanos(long count) {
    return nanosPerEntry * count + nanosPerBatch * Math.ceil((double) count / batchLimit);
  }
}
