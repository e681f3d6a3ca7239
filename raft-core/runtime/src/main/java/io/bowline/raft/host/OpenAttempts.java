package io.bowline.raft.host;

import io.bowline.raft.model.GroupId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Tracks the running and the failed attempts to open the replicas of one host directory, and
/// decides when to retry.
///
/// A failure is forgotten once its replica opens. A replica that later halts, or that the
/// application closes, is therefore never retried.
///
/// Thread-safe.
final class OpenAttempts {
  private static final long SLOW_SECONDS = 10;
  private static final long MIN_BACKOFF_NANOS = 2_000_000_000L;
  private static final long MAX_BACKOFF_NANOS = 30_000_000_000L;

  /// A retry holds a thread while a damaged database waits for a leader.
  private static final int MAX_RUNNING_RETRIES = 8;

  private record Running(long startNanos, CompletableFuture<?> end) {}

  private record Retry(Thread thread, CountDownLatch end) {}

  private record Failure(String firstError, String error, long backoffNanos, long retryNanos) {}

  private final LongSupplier clock;
  private final Map<GroupId, Running> running = new TreeMap<>();
  private final Map<GroupId, Failure> failures = new TreeMap<>();

  /// The retries that have begun.
  private final Map<GroupId, Retry> retries = new TreeMap<>();

  /// The groups that the application is opening by itself, once for each call.
  private final List<GroupId> directOpens = new ArrayList<>();

  /// The groups whose latest open was a retry, which the application may not know of.
  private final Set<GroupId> openedByRetry = new TreeSet<>();

  /// The groups that were stored at startup, and whose first open has not ended.
  private final Set<GroupId> untried;

  OpenAttempts(LongSupplier clock, Set<GroupId> stored) {
    this.clock = clock;
    this.untried = new TreeSet<>(stored);
  }

  synchronized boolean awaitsFirstOpen(GroupId group) {
    return untried.contains(group);
  }

  synchronized void onStarted(GroupId group, CompletableFuture<?> end) {
    running.values().removeIf(attempt -> attempt.end().isDone());
    running.put(group, new Running(clock.getAsLong(), end));
  }

  synchronized void onFailed(GroupId group, String error) {
    Failure last = failures.get(group);
    long backoff =
        last == null ? MIN_BACKOFF_NANOS : Math.min(2 * last.backoffNanos(), MAX_BACKOFF_NANOS);
    // A retry can fail on what the first attempt has left behind, such as a locked database.
    String first = last == null ? error : last.firstError();
    String both = error.equals(first) ? error : error + " (first error: " + first + ")";
    failures.put(group, new Failure(first, both, backoff, clock.getAsLong() + backoff));
    untried.remove(group);
  }

  synchronized void forgetFailure(GroupId group) {
    failures.remove(group);
    openedByRetry.remove(group);
    untried.remove(group);
  }

  /// Returns false if the application is opening the replica, or has opened it meanwhile.
  synchronized boolean tryBeginRetry(GroupId group) {
    if (!failures.containsKey(group) || directOpens.contains(group)) {
      return false;
    }
    retries.put(group, new Retry(Thread.currentThread(), new CountDownLatch(1)));
    return true;
  }

  synchronized void endRetry(GroupId group, boolean isOpen) {
    if (isOpen) {
      openedByRetry.add(group);
    }
    Retry retry = retries.remove(group);
    if (retry != null) {
      retry.end().countDown();
    }
  }

  /// Whether a retry is opening the replica, or was the last to open it.
  synchronized boolean belongsToRetry(GroupId group) {
    return isRetrying(group) || openedByRetry.contains(group);
  }

  synchronized boolean isRetrying(GroupId group) {
    return retries.containsKey(group);
  }

  /// Holds off further retries, and waits for one on another thread to end. It never blocks in the
  /// simulator, which has one thread.
  void beginDirectOpen(GroupId group) throws InterruptedException {
    Retry retry;
    synchronized (this) {
      directOpens.add(group);
      retry = retries.get(group);
    }
    try {
      if (retry != null && !retry.thread().equals(Thread.currentThread())) {
        retry.end().await();
      }
    } catch (InterruptedException e) {
      endDirectOpen(group);
      throw e;
    }
  }

  synchronized void endDirectOpen(GroupId group) {
    directOpens.remove(group);
    untried.remove(group);
  }

  /// Returns the end of the running attempt, or null if none runs.
  synchronized @Nullable CompletableFuture<?> running(GroupId group) {
    Running attempt = running.get(group);
    return attempt == null || attempt.end().isDone() ? null : attempt.end();
  }

  /// Whether an attempt has been running for so long that it may be hung.
  synchronized boolean isSlow(GroupId group) {
    Running attempt = running.get(group);
    return attempt != null
        && !attempt.end().isDone()
        && clock.getAsLong() - attempt.startNanos() >= TimeUnit.SECONDS.toNanos(SLOW_SECONDS);
  }

  /// Describes a slow or failed attempt, or returns null if there is neither.
  synchronized @Nullable String problem(GroupId group) {
    Failure last = failures.get(group);
    if (!isSlow(group)) {
      return last == null ? null : last.error();
    }
    String slow = "has been running for over " + SLOW_SECONDS + " s";
    return last == null
        ? "the open " + slow + ". If this lasts, take a thread dump"
        : last.error() + " (a retry " + slow + ")";
  }

  /// Returns the groups whose backoff has ended, the longest waiting first.
  synchronized List<GroupId> dueRetries() {
    long now = clock.getAsLong();
    return failures.entrySet().stream()
        .filter(one -> now - one.getValue().retryNanos() >= 0)
        .sorted(Comparator.comparingLong(one -> one.getValue().retryNanos() - now))
        .map(Map.Entry::getKey)
        .toList();
  }

  synchronized boolean mayStartRetry() {
    return running.keySet().stream()
            .filter(group -> running(group) != null && failures.containsKey(group))
            .count()
        < MAX_RUNNING_RETRIES;
  }
}
