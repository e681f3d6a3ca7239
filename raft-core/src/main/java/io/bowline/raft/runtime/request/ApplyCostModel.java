package io.bowline.raft.runtime.request;

/**
 * The cost of a turn of the state machine: a part that each turn has, such as the commit of a
 * transaction, and a part for each entry. A line through the turns of late tells them apart; of the
 * mean alone, a machine whose commit takes 25 ms would be given two entries a turn for ever. The
 * apply stage writes; anybody reads.
 */
final class ApplyCostModel {
  private static final int FEW = 64;
  private static final int MOST_GROWTH = 16;

  /** How much of the older turns still counts at the next one. */
  private static final double KEPT = 15 / 16.0;

  /** Turns that differ by less say nothing of what an entry costs. */
  private static final double LEAST_SPREAD = 1e-3;

  private final long turnNanos;

  // Sums over the turns of late.
  private double turns;
  private double entries;
  private double squares;
  private double nanos;
  private double products;

  private volatile double nanosATurn;
  private volatile double nanosEach;
  private volatile long fits = FEW;

  /** {@code turnNanos} is how long one is meant to take. */
  ApplyCostModel(long turnNanos) {
    this.turnNanos = turnNanos;
  }

  /** A turn of so many entries took so long. */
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
      long least = count == 1 ? 2 : 1; // two at a time will tell
      fits = Math.max(least, fitting((double) turnNanos, count));
    } else {
      double each = (turns * products - entries * nanos) / spread;
      nanosEach = Math.max(0, Math.min(each, nanos / entries));
      nanosATurn = (nanos - nanosEach * entries) / turns;
      fits = fitting(Math.max(turnNanos - nanosATurn, nanosATurn), count);
    }
  }

  /** Entries that take that time; not at once many more than there were. */
  private long fitting(double time, long count) {
    long most = MOST_GROWTH * Math.max(FEW, count);
    return nanosEach * most <= time ? most : Math.max(1, (long) (time / nanosEach));
  }

  /** How many entries the next turn may take: half of its time, at least, is theirs. */
  long fits() {
    return fits;
  }

  /** How long so many entries take, in as many turns as they need. */
  double of(long count) {
    return nanosEach * count + nanosATurn * Math.ceil((double) count / fits);
  }
}
