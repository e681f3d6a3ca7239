package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import org.jspecify.annotations.Nullable;

/// Estimates from recent throughput how long a new request would wait for the apply stage. A
/// request that is likely to time out is refused up front, because a refusal is a definite outcome
/// and a timeout is not.
///
/// It measures only the state machine's own time, for reads too, and admission always consults it.
/// [ProposalWaitEstimator] also sees disks and links, but is too coarse to refuse anything before
/// proposals expire.
///
/// The apply stage records the timings, the Raft stage sets the target index, and any thread may
/// query.
public final class ApplyDelayEstimator {
  /// This many requests are always admitted, however slow past calls of the state machine were.
  /// Otherwise the node could never notice that it has become fast again.
  private static final int MIN_ADMITTED_REQUESTS = 8;

  private static final long TIME_SLICE_NANOS = 50_000_000L;
  private static final long NOT_BUSY = Long.MIN_VALUE;

  /// A decaying average of the time per entry or query.
  private final class AverageCost {
    private long busyNanos;
    private long items;
    private volatile double nanosPerItem;
    private volatile boolean isKnown;

    void add(long nanos, long count) {
      busyNanos += nanos;
      items += count;
      while (busyNanos > maxWaitNanos / 2 && items > 1) {
        busyNanos /= 2;
        items = (items + 1) / 2;
      }
      nanosPerItem = (double) busyNanos / items;
      // Trust the average only after enough time was measured, because a short sample may reflect
      // JVM warm-up or a GC pause.
      isKnown = busyNanos > maxWaitNanos / 8;
    }

    double estimateNanos(long count) {
      double maxPerItem = (double) maxWaitNanos / MIN_ADMITTED_REQUESTS;
      return isKnown ? Math.min(nanosPerItem, maxPerItem) * count : 0;
    }
  }

  private final long maxWaitNanos;
  private final AverageCost entries = new AverageCost();
  private final ApplyCostModel batchCost = new ApplyCostModel(TIME_SLICE_NANOS);
  private final AverageCost queries = new AverageCost();
  private volatile long busySince = NOT_BUSY;
  private volatile long target;
  private volatile long applied;
  private volatile long longWaitNanos;

  /// When a request was last refused, or [#NOT_BUSY].
  private volatile long refusedAt = NOT_BUSY;

  /// When the oldest read that is ready but unanswered was queued, or [#NOT_BUSY].
  private volatile long oldestReadQueuedAt = NOT_BUSY;

  /// The ready reads of watches. Other reads overtake them, so they add little to the wait.
  volatile int queuedWatchReads;

  ApplyDelayEstimator(long maxWaitNanos) {
    this.maxWaitNanos = maxWaitNanos;
  }

  /// Sets the index that the apply stage must reach.
  public void setTargetIndex(long index) {
    target = index;
  }

  /// Whether a read has waited for this long, or a request was refused within this period.
  public boolean isOverloaded(long nowNanos, long periodNanos) {
    long refused = refusedAt;
    long queued = oldestReadQueuedAt;
    return (refused != NOT_BUSY && nowNanos - refused < periodNanos)
        || (queued != NOT_BUSY && nowNanos - queued >= periodNanos);
  }

  /// Records when the oldest of the reads that are ready but unanswered was queued.
  void onReadsLeftWaiting(long queuedAtNanos) {
    oldestReadQueuedAt = queuedAtNanos;
  }

  void onNoReadsWaiting() {
    oldestReadQueuedAt = NOT_BUSY;
  }

  /// Records the start of a state machine call.
  public void onCallStarted(long nowNanos) {
    busySince = nowNanos;
  }

  /// Records that the state machine applied `count` entries, up to `lastApplied`.
  public void onApplied(int count, long lastApplied, long nowNanos) {
    entries.add(nowNanos - busySince, count);
    batchCost.add(count, nowNanos - busySince);
    applied = lastApplied;
    busySince = NOT_BUSY;
  }

  /// Records that a snapshot advanced the applied index.
  public void onRestored(long index) {
    applied = index;
    busySince = NOT_BUSY;
  }

  /// Records that the state machine answered `count` queries, which may be zero.
  void onQueriesAnswered(int count, long nowNanos) {
    if (count > 0) {
      queries.add(nowNanos - busySince, count);
    }
    busySince = NOT_BUSY;
  }

  /// Estimates how long the state machine needs for this many outstanding proposals and reads.
  /// Returns a refusal if that exceeds the maximum allowed wait, otherwise null.
  @Nullable Refusal checkBacklog(int proposals, int reads, long nowNanos) {
    long backlog = Math.max(proposals, target - applied);
    double wait =
        Math.min(entries.estimateNanos(backlog), batchCost.estimateNanos(backlog))
            + queries.estimateNanos(Math.max(0, reads - queuedWatchReads));
    long since = busySince;
    if (since != NOT_BUSY) {
      wait += nowNanos - since;
    }
    if (wait > maxWaitNanos / 2.0) {
      longWaitNanos = (long) wait;
    } else if (longWaitNanos != 0) {
      longWaitNanos = 0;
    }
    if (wait <= maxWaitNanos) {
      return null;
    }
    refusedAt = nowNanos;
    return new Refusal.Overloaded(
        "applyBacklogMillis", maxWaitNanos / 1_000_000, (long) (wait / 1_000_000));
  }

  /// The wait for the state machine that [#checkBacklog] last estimated, or 0 if it was at most
  /// half of the maximum allowed wait.
  long longWaitNanos() {
    return longWaitNanos;
  }

  /// The time that each entry adds to a batch.
  public double nanosPerEntry() {
    return batchCost.nanosPerEntry();
  }

  /// The maximum number of entries for the next apply batch.
  public long maxBatchEntries() {
    return batchCost.batchLimit();
  }

  /// Whether an iteration that started at the given time has used up its time slice.
  static boolean isTimeSliceOver(long startedNanos, long nowNanos) {
    return nowNanos - startedNanos > TIME_SLICE_NANOS;
  }
}
