package io.bowline.raft.runtime.request;

/// Estimates the time to apply a batch as a fixed cost, such as a transaction commit, plus a cost
/// per entry. The estimate determines the size of the next batch.
///
/// An exponentially weighted linear regression over recent batches separates the two costs. A plain
/// mean per entry would not work: with a commit that takes 25 ms, entries in small batches would
/// look so expensive that batches would never grow beyond two entries.
///
/// Written by the apply stage and readable from any thread.
final class ApplyCostModel {
  private static final int INITIAL_BATCH_SIZE = 64;
  private static final int MAX_GROWTH = 16;

  /// The factor by which each new sample reduces the weight of earlier samples.
  private static final double DECAY = 15 / 16.0;

  /// How much recent batch sizes must vary, as a relative variance, before the cost per batch can
  /// be told apart from the cost per entry.
  private static final double MIN_RELATIVE_VARIANCE = 1e-3;

  private final long targetBatchNanos;

  // The inputs of the linear regression: sums over past batches, in which older batches weigh
  // less.
  private double batches;
  private double entries;
  private double squares;
  private double nanos;
  private double products;

  private volatile double nanosPerBatch;
  private volatile double nanosPerEntry;
  private volatile long batchLimit = INITIAL_BATCH_SIZE;

  /// Creates a model that sizes batches to take the given time.
  ApplyCostModel(long targetBatchNanos) {
    this.targetBatchNanos = targetBatchNanos;
  }

  /// Records a batch's entry count and its duration in nanoseconds.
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
      // After a batch of one entry, allow at least two. The cost per batch can be told apart from
      // the cost per entry only by timing batches of different sizes.
      long minimum = count == 1 ? 2 : 1;
      batchLimit = Math.max(minimum, entriesWithin((double) targetBatchNanos, count));
    } else {
      double slope = (batches * products - entries * nanos) / spread;
      nanosPerEntry = Math.max(0, Math.min(slope, nanos / entries));
      nanosPerBatch = (nanos - nanosPerEntry * entries) / batches;
      batchLimit = entriesWithin(Math.max(targetBatchNanos - nanosPerBatch, nanosPerBatch), count);
    }
  }

  /// Estimates how many entries can be applied in `time` nanoseconds. The result is capped relative
  /// to `count`, the size of the last batch, so that batches grow gradually.
  private long entriesWithin(double time, long count) {
    long maximum = MAX_GROWTH * Math.max(INITIAL_BATCH_SIZE, count);
    return nanosPerEntry * maximum <= time ? maximum : Math.max(1, (long) (time / nanosPerEntry));
  }

  /// The maximum number of entries for the next batch. It is large enough that per-batch overhead,
  /// such as a transaction commit, takes at most about half of the batch's time.
  long batchLimit() {
    return batchLimit;
  }

  double nanosPerEntry() {
    return nanosPerEntry;
  }

  /// Estimates the nanoseconds to apply this many entries, over as many batches as they need.
  double estimateNanos(long count) {
    return nanosPerEntry * count + nanosPerBatch * Math.ceil((double) count / batchLimit);
  }
}
