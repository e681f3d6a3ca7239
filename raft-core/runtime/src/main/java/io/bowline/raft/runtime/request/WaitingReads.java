package io.bowline.raft.runtime.request;

import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Queues confirmed reads until their index is applied (thesis §6.4), and then answers them. Each
/// iteration is bounded by count, bytes and time, so that reads cannot starve writes.
///
/// The Raft stage adds reads; the apply stage owns the rest.
public final class WaitingReads {
  private static final int MAX_READS_PER_ITERATION = 2_048;

  /// The maximum number of reads to answer before checking again whether the iteration's time
  /// budget is used up.
  private static final int MAX_READS_PER_CLOCK_CHECK = 16;

  private static final long MAX_BYTES_PER_ITERATION = 1 << 20;

  /// Ends an iteration early if only watches are left, so that new commands and reads get a turn.
  private static final int MAX_WATCH_READS_PER_ITERATION = 64;

  /// A batch of reads that share one read index.
  public record Ready(List<? extends Query> queries, long index) {}

  private final NodeEnvironment environment;
  private final ApplyDelayEstimator delayEstimator;
  private final CompletionBatch outcomes;
  private final ViewReads views;
  private final ConcurrentLinkedQueue<Ready> incoming = new ConcurrentLinkedQueue<>();
  private volatile boolean hasMoreReady;

  // The batches whose index is not applied yet, and the reads whose index is.
  private final ArrayDeque<Ready> waiting = new ArrayDeque<>();
  private final FairReadQueue due = new FairReadQueue();

  public WaitingReads(
      NodeEnvironment environment,
      ApplyDelayEstimator delayEstimator,
      CompletionBatch outcomes,
      ViewReads views) {
    this.environment = environment;
    this.delayEstimator = delayEstimator;
    this.outcomes = outcomes;
    this.views = views;
  }

  /// Queues a batch of reads. Thread-safe.
  public void add(Ready ready) {
    long now = environment.nanoTime();
    ready.queries.forEach(query -> query.queuedAtNanos = now);
    incoming.add(ready);
  }

  /// Whether new reads have arrived, or the last iteration reached its limit with reads still
  /// ready.
  public boolean hasWork() {
    return hasMoreReady || !incoming.isEmpty();
  }

  /// Asks for another iteration if reads wait, because no entry may follow the snapshot.
  public void onRestored() {
    hasMoreReady = !waiting.isEmpty() || !due.isEmpty();
  }

  /// Moves newly added reads to the apply stage's own queue.
  public void drainIncoming() {
    for (Ready next = incoming.poll(); next != null; next = incoming.poll()) {
      waiting.add(next);
    }
  }

  /// Answers reads up to the limits of one iteration, or none if the index is negative.
  public void answer(long lastApplied) {
    hasMoreReady = false;
    while (!waiting.isEmpty() && waiting.element().index <= lastApplied) {
      waiting.remove().queries.forEach(due::add);
    }
    if (lastApplied < 0 || (due.isEmpty() && views.waiting.isEmpty())) {
      return;
    }
    long started = environment.nanoTime();
    delayEstimator.onCallStarted(started);
    int answered = answer(lastApplied, started);
    views.startWaiting(lastApplied, outcomes);
    delayEstimator.onQueriesAnswered(answered, environment.nanoTime());
    delayEstimator.queuedWatchReads = due.watches.size();
    hasMoreReady = !due.isEmpty();
    if (due.others.isEmpty()) {
      delayEstimator.onNoReadsWaiting();
    } else {
      delayEstimator.onReadsLeftWaiting(due.others.element().queuedAtNanos);
    }
  }

  /// Answers the reads whose index is applied until a count, size or time budget is used up, and
  /// returns how many it answered. A query is user code that may be slow, so the elapsed time is
  /// checked after the first one and then at growing intervals. Expired reads and scans do not
  /// count for those intervals, because they take no time here.
  private int answer(long lastApplied, long startedNanos) {
    int answered = 0;
    int executed = 0;
    int nextClockCheck = 1;
    long bytes = 0;
    while (!due.isEmpty()) {
      int limit = due.others.isEmpty() ? MAX_WATCH_READS_PER_ITERATION : MAX_READS_PER_ITERATION;
      boolean limitReached = answered >= limit || bytes > MAX_BYTES_PER_ITERATION;
      if (executed == nextClockCheck) {
        nextClockCheck += Math.min(nextClockCheck, MAX_READS_PER_CLOCK_CHECK);
        limitReached |= ApplyDelayEstimator.isTimeSliceOver(startedNanos, environment.nanoTime());
      }
      if (limitReached) {
        break;
      }
      Query query = due.remove();
      if (query.view() == null) {
        executed += query.isCompleted() ? 0 : 1;
        bytes += outcomes.answer(query, lastApplied);
        UserCodeGuard.clearInterrupt("the state machine's query");
      } else {
        views.add(query, outcomes);
      }
      answered++;
    }
    return answered;
  }
}
