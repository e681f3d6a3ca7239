package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import org.jspecify.annotations.Nullable;

/**
 * The recent speed of the apply stage, and from it how long a new call would wait. A call that
 * would be out of time when its turn comes is better refused than taken: a refusal is certain. The
 * apply stage writes; anybody reads.
 */
public final class ApplyDelayEstimator {
  /** So many may always wait: without them nobody would learn that apply is fast again. */
  private static final int LEAST_WAITING = 8;

  private static final long TURN_NANOS = 50_000_000L;
  private static final long NOT_BUSY = Long.MIN_VALUE;

  /** The cost of one piece, of late: time and pieces of the newest stretch of work. */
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
      isKnown = busyNanos > mostWaitNanos / 8; // less is chance: a first call, one collection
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

  /** Everything up to there waits for apply. */
  public void target(long index) {
    target = index;
  }

  /** The state machine is called. */
  public void begins(long nowNanos) {
    busySince = nowNanos;
  }

  /** It returned from so many entries, up to {@code lastApplied}. */
  public void applied(int count, long lastApplied, long nowNanos) {
    entries.add(nowNanos - busySince, count);
    turns.add(count, nowNanos - busySince);
    applied = lastApplied;
    busySince = NOT_BUSY;
  }

  /** A snapshot took the place of everything up to there. */
  public void restored(long index) {
    applied = index;
    busySince = NOT_BUSY;
  }

  /** It returned from so many queries; none if all of them had ended. */
  void answered(int count, long nowNanos) {
    if (count > 0) {
      queries.add(nowNanos - busySince, count);
    }
    busySince = NOT_BUSY;
  }

  /** Why a call that comes behind so many should not be taken; null if it will be in time. */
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

  /** The wait that {@link #refusal} has found last, if that was over half of the most; else 0. */
  long longWaitNanos() {
    return longWaitNanos;
  }

  /** How many entries one turn may take. */
  public long turnEntries() {
    return turns.fits();
  }

  /** Whether a turn that began then has had its time. */
  static boolean isOver(long startedNanos, long nowNanos) {
    return nowNanos - startedNanos > TURN_NANOS;
  }
}
