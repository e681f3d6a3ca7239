package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import org.jspecify.annotations.Nullable;

/**
 * Estimates from recent throughput how long a new request would wait for the apply stage. A request
 * that is likely to time out is refused up front, because a refusal is a definite outcome and a
 * timeout is not.
 *
 * <p>The apply stage records the timings, the Raft stage sets the target index, and any thread may
 * query.
 */
public final class ApplyDelayEstimator {
  /**
   * The cost estimate always admits this many requests, so that a recovery in speed can be
   * observed.
   */
  private static final int LEAST_WAITING = 8;

  private static final long TURN_NANOS = 50_000_000L;
  private static final long NOT_BUSY = Long.MIN_VALUE;

  /** A decaying average of the time per entry or query. */
  private final class Cost {
    private long busyNanos;
    private long pieces;
    private volatile double nanosEach;
    private volatile boolean isKnown;

    void add(long nanos, long count) {
      busyNanos += nanos;
      pieces += count;
      while (busyNanos > mostWaitNanos / 2 && pieces > 1) {
        busyNanos /= 2;
        pieces = (pieces + 1) / 2;
      }
      nanosEach = (double) busyNanos / pieces;
      isKnown = busyNanos > mostWaitNanos / 8; // a shorter sample may be warm-up or a GC pause
    }

    double of(long count) {
      double most = (double) mostWaitNanos / LEAST_WAITING;
      return isKnown ? Math.min(nanosEach, most) * count : 0;
    }
  }

  private final long mostWaitNanos;
  private final Cost entries = new Cost();
  private final ApplyCostModel turns = new ApplyCostModel(TURN_NANOS);
  private final Cost queries = new Cost();
  private volatile long busySince = NOT_BUSY;
  private volatile long target;
  private volatile long applied;
  private volatile long longWaitNanos;

  ApplyDelayEstimator(long mostWaitNanos) {
    this.mostWaitNanos = mostWaitNanos;
  }

  /** Sets the index that the apply stage must reach. */
  public void target(long index) {
    target = index;
  }

  /** Records the start of a state machine call. */
  public void begins(long nowNanos) {
    busySince = nowNanos;
  }

  /** Records that the state machine applied {@code count} entries, up to {@code lastApplied}. */
  public void applied(int count, long lastApplied, long nowNanos) {
    entries.add(nowNanos - busySince, count);
    turns.add(count, nowNanos - busySince);
    applied = lastApplied;
    busySince = NOT_BUSY;
  }

  /** Records that a snapshot advanced the applied index. */
  public void restored(long index) {
    applied = index;
    busySince = NOT_BUSY;
  }

  /** Records that the state machine answered {@code count} queries, which may be zero. */
  void answered(int count, long nowNanos) {
    if (count > 0) {
      queries.add(nowNanos - busySince, count);
    }
    busySince = NOT_BUSY;
  }

  /**
   * Returns a refusal if the estimated wait with this backlog exceeds the limit, otherwise null.
   */
  @Nullable Refusal refusal(int proposals, int reads, long nowNanos) {
    long behind = Math.max(proposals, target - applied);
    double wait = Math.min(entries.of(behind), turns.of(behind)) + queries.of(reads);
    long since = busySince;
    if (since != NOT_BUSY) {
      wait += nowNanos - since;
    }
    if (wait > mostWaitNanos / 2.0) {
      longWaitNanos = (long) wait;
    } else if (longWaitNanos != 0) {
      longWaitNanos = 0;
    }
    if (wait <= mostWaitNanos) {
      return null;
    }
    return new Refusal.Overloaded(
        "applyBacklogMillis", mostWaitNanos / 1_000_000, (long) (wait / 1_000_000));
  }

  /** The last estimate by {@link #refusal} if it exceeded half of the limit, otherwise 0. */
  long longWaitNanos() {
    return longWaitNanos;
  }

  /** The maximum number of entries for the next apply batch. */
  public long turnEntries() {
    return turns.fits();
  }

  /** Whether an iteration that started at the given time has used up its time slice. */
  static boolean isOver(long startedNanos, long nowNanos) {
    return nowNanos - startedNanos > TURN_NANOS;
  }
}
