package io.bowline.raft.client;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Completes callers' futures on the callback executor, sequentially and in reply order. Requests
 * that the callbacks submit are sent as one batch after the last callback.
 *
 * <p>A callback that throws does not affect the others. A callback that runs longer than {@link
 * #BLOCKED_CALLBACK_NANOS} keeps its thread, and another thread delivers the remaining outcomes.
 */
final class CompletionDispatcher {
  /** How long a callback may delay later outcomes before another thread takes over. */
  static final long BLOCKED_CALLBACK_NANOS = 100_000_000;

  /**
   * Limit on threads left to blocked callbacks. At the limit, outcomes wait for a callback to
   * return.
   */
  private static final int MAX_BLOCKED_THREADS = 8;

  private static final GuardedLogger LOG = GuardedLogger.of(CompletionDispatcher.class);

  private final Executor executor;
  private final Runnable afterBatch;
  private final ConcurrentLinkedQueue<PendingCall> queue = new ConcurrentLinkedQueue<>();

  /**
   * Positive while a delivery task is scheduled or running. The task drains the queue until it has
   * counted this down to 0.
   */
  private final AtomicInteger signals = new AtomicInteger();

  private final Set<Thread> blockedThreads = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Thread deliverer;

  /**
   * The only task that may poll the queue. If its callback blocks, it is replaced under this
   * object's lock.
   */
  private volatile DeliveryTask owner = new DeliveryTask();

  /** Number of completed futures. It stops increasing when a callback blocks. */
  private final AtomicLong completed = new AtomicLong();

  /** The value of {@link #completed} at the last progress check. Owned by the client loop. */
  private long seenCompleted;

  private long seenAtNanos;
  private boolean watching;
  private boolean refusalLogged;

  CompletionDispatcher(Executor executor, Runnable afterBatch) {
    this.executor = executor;
    this.afterBatch = afterBatch;
  }

  /** Whether the current thread is running one of this client's callbacks. */
  boolean isDelivering() {
    return defersSubmissions()
        || (!blockedThreads.isEmpty() && blockedThreads.contains(Thread.currentThread()));
  }

  /** Whether the current thread's submissions are deferred until its callbacks have finished. */
  boolean defersSubmissions() {
    return Thread.currentThread() == deliverer;
  }

  void deliver(List<PendingCall> ended) {
    boolean queued = false;
    for (PendingCall call : ended) {
      if (call.blocking) {
        complete(call);
      } else {
        queue.add(call);
        queued = true;
      }
    }
    if (queued && signals.getAndIncrement() == 0) {
      DeliveryTask task = new DeliveryTask();
      owner = task;
      start(task);
    }
  }

  private void start(DeliveryTask task) {
    try {
      executor.execute(task);
      // the executor rejected the task or cannot start a thread
    } catch (RuntimeException | Error refused) {
      if (!refusalLogged) {
        refusalLogged = true;
        LOG.warn(
            refused, "callback executor rejected a task: running callbacks on the current thread");
      }
      task.run(); // run inline, so that no outcome is lost
    }
  }

  /**
   * Moves delivery to another thread if a callback is blocked. Called only by the client loop.
   *
   * @return nanoseconds until the next check, or {@code Long.MAX_VALUE} if no delivery is pending
   */
  long checkProgress(long nowNanos) {
    if (deliverer == null && queue.isEmpty()) {
      watching = false;
      return Long.MAX_VALUE;
    }
    long count = completed.get();
    if (!watching || count != seenCompleted) {
      watching = true;
      seenCompleted = count;
      seenAtNanos = nowNanos;
    } else if (nowNanos - seenAtNanos >= BLOCKED_CALLBACK_NANOS) {
      seenAtNanos = nowNanos;
      takeOver();
    }
    return seenAtNanos + BLOCKED_CALLBACK_NANOS - nowNanos;
  }

  private void takeOver() {
    DeliveryTask task = new DeliveryTask();
    Thread slow;
    synchronized (this) {
      slow = deliverer;
      if (slow == null || queue.isEmpty() || blockedThreads.size() >= MAX_BLOCKED_THREADS) {
        return; // delivery has not started, no outcome is waiting, or too many threads are blocked
      }
      blockedThreads.add(slow);
      deliverer = null;
      owner = task;
    }
    LOG.warn(
        null,
        "callback on thread "
            + slow.getName()
            + " has not returned; continuing on another thread. Do not block in callbacks");
    start(task);
  }

  private void complete(PendingCall call) {
    Outcome<Payload> outcome = call.outcome;
    if (outcome == null) {
      return;
    }
    try {
      call.deliver(outcome);
    } catch (RuntimeException | Error thrown) { // the remaining outcomes must still be delivered
      LOG.warn(thrown, "failed to deliver an outcome to its caller");
    }
  }

  /** Delivers queued outcomes until the queue is empty or another task takes over. */
  private final class DeliveryTask implements Runnable {
    private final AtomicBoolean begun = new AtomicBoolean();

    @Override
    public void run() {
      if (!begun.compareAndSet(false, true)) {
        return; // already started: an executor may reject a task and still run it
      }
      int seen = signals.get();
      while (seen != 0) {
        deliverer = Thread.currentThread();
        for (PendingCall call = next(); call != null; call = next()) {
          complete(call);
          // The increment need not be atomic, because the check for blocked callbacks only tests
          // whether the count changed.
          completed.setOpaque(completed.getOpaque() + 1);
        }
        boolean stillOwner = finishBatch();
        afterBatch.run();
        seen = stillOwner ? consumeSignals(seen) : 0;
      }
    }

    /** Stops acting as the delivering thread. Returns false if another task has taken over. */
    private boolean finishBatch() {
      synchronized (CompletionDispatcher.this) {
        if (owner == this) {
          deliverer = null;
          return true;
        }
        blockedThreads.remove(Thread.currentThread());
        return false;
      }
    }

    private @Nullable PendingCall next() {
      return owner == this ? queue.poll() : null;
    }

    /**
     * Subtracts the handled wake-up signals and returns how many remain. Needs no lock, because
     * another task can replace this one only while this one is running callbacks.
     */
    private int consumeSignals(int seen) {
      return signals.addAndGet(-seen);
    }
  }
}
