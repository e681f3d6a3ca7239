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
   * The largest number of threads stuck in application callbacks that are replaced by other
   * threads. Beyond it, further outcomes are not delivered until a callback returns.
   */
  private static final int MAX_BLOCKED_THREADS = 8;

  private static final GuardedLogger LOG = GuardedLogger.of(CompletionDispatcher.class);

  private final Executor executor;
  private final Runnable afterBatch;
  private final ConcurrentLinkedQueue<PendingCall> queue = new ConcurrentLinkedQueue<>();

  /**
   * Counts the unhandled notifications that outcomes were added to the queue. Raising it from 0
   * starts a task that delivers them. That task subtracts the notifications that it has handled,
   * and ends when the count is 0 again.
   */
  private final AtomicInteger signals = new AtomicInteger();

  private final Set<Thread> blockedThreads = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Thread deliverer;

  /**
   * The only task that may take outcomes from the queue and deliver them. If it gets stuck in an
   * application callback, a new task replaces it under this object's lock.
   */
  private volatile DeliveryTask owner = new DeliveryTask();

  /** Number of completed futures. It stops increasing when a callback blocks. */
  private final AtomicLong completed = new AtomicLong();

  /**
   * The value of {@link #completed} at the last check for a blocked callback. If the count stays at
   * this value, delivery is stuck. Accessed only from the client's event loop.
   */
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

  /**
   * Whether the current thread is the one that runs the application's callbacks. Requests that it
   * submits are held back and sent as one batch after its last callback.
   */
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
      // Run the callbacks on this thread instead, or the callers' futures would never complete.
      task.run();
    }
  }

  /**
   * Moves delivery to another thread if a callback is blocked. Called only by the client loop.
   *
   * @return nanoseconds until the next check, or {@code Long.MAX_VALUE} if no delivery is pending
   */
  long checkProgress(long nowNanos) {
    // Read the queue first. A task sets deliverer before it takes an outcome, so the opposite order
    // could miss a callback that starts between the two reads.
    if (queue.isEmpty() && deliverer == null) {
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
        // Start no replacement thread if no callback is running, no other outcome is waiting, or
        // the limit of blocked threads has been reached.
        return;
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
        // Run only once. An executor may throw and still run the task, in which case the
        // submitting thread runs it too.
        return;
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

    /**
     * Records that this thread has finished running a batch of callbacks. Returns false if one of
     * them blocked for so long that another task now delivers the outcomes.
     */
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
     * Subtracts the {@code seen} notifications of new outcomes, which this task has handled, and
     * returns how many more have arrived. Needs no lock, because this task can be replaced only
     * while it is running callbacks, and it is running none now.
     */
    private int consumeSignals(int seen) {
      return signals.addAndGet(-seen);
    }
  }
}
