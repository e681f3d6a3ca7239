package io.bowline.raft.client;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Completes callers' futures on the callback executor, sequentially and in reply order. Requests
/// that the callbacks submit are sent as one batch after the last callback.
///
/// Completing a future runs application code: the executor, the reply codec and the callbacks. The
/// client loop never runs that code, and watches its progress:
///
/// 1. A callback that runs longer than [#BLOCKED_CALLBACK_NANOS] keeps its thread, and another task
///    delivers the remaining outcomes in order.
/// 2. If an outcome is still undelivered after its deadline, spare threads deliver the queue
///    concurrently. Their number doubles at each check.
/// 3. If a reply codec is still running after the deadline, the call ends without its reply.
final class CompletionDispatcher {
  /// How long a callback may delay later outcomes before another thread takes over.
  static final long BLOCKED_CALLBACK_NANOS = 100_000_000;

  /// The most threads that one client's callbacks can occupy. Beyond it, outcomes wait.
  private static final int MAX_THREADS = 2_048;

  private static final GuardedLogger LOG = GuardedLogger.of(CompletionDispatcher.class);

  /// The dispatcher whose callbacks the current thread is running, if any.
  private static final ThreadLocal<@Nullable CompletionDispatcher> CURRENT = new ThreadLocal<>();

  private final Executor executor;
  private final Executor spareThreads;
  private final Runnable afterBatch;
  private final ConcurrentLinkedQueue<PendingCall> queue = new ConcurrentLinkedQueue<>();

  /// Counts the unhandled notifications that outcomes were added to the queue. Raising it from 0
  /// creates a task that delivers them. That task subtracts the notifications that it has handled,
  /// and ends when the count is 0 again.
  private final AtomicInteger signals = new AtomicInteger();

  /// The owner, from its creation in the client loop until a thread outside the loop starts it.
  private final AtomicReference<@Nullable DeliveryTask> unstarted = new AtomicReference<>();

  /// The unfinished tasks other than the owner: replaced owners, and tasks on spare threads.
  private final Set<DeliveryTask> extraTasks = ConcurrentHashMap.newKeySet();

  private volatile @Nullable Thread deliverer;

  /// The task that delivers outcomes in order. If it gets stuck in an application callback, a new
  /// task replaces it under this object's lock.
  private volatile DeliveryTask owner = new DeliveryTask(false);

  /// Number of completed futures. It stops increasing when a callback blocks.
  private final AtomicLong completed = new AtomicLong();

  /// The value of [#completed] at the last check for a blocked callback. If the count stays at this
  /// value, delivery is stuck. Accessed only from the client's event loop.
  private long seenCompleted;

  private final LogThrottle stackThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(1));
  private long seenAtNanos;
  private long checkedDeadlinesAtNanos;
  private boolean watching;
  private boolean latenessLogged;
  private volatile boolean refusalLogged;

  CompletionDispatcher(Executor executor, Executor spareThreads, Runnable afterBatch) {
    this.executor = executor;
    this.spareThreads = spareThreads;
    this.afterBatch = afterBatch;
  }

  /// Whether the current thread is running a callback of any client.
  static boolean isInCallback() {
    return CURRENT.get() != null;
  }

  /// Whether the current thread is running one of this client's callbacks.
  boolean isDelivering() {
    return defersSubmissions() || CURRENT.get() == this;
  }

  /// Whether the current thread is the one that runs the application's callbacks. Requests that it
  /// submits are held back and sent as one batch after its last callback.
  boolean defersSubmissions() {
    return Thread.currentThread() == deliverer;
  }

  /// Queues outcomes. Called by the client loop, whose thread then calls [#startDelivery].
  void add(List<PendingCall> ended, long nowNanos) {
    boolean queued = false;
    for (PendingCall call : ended) {
      if (call.blocking) {
        complete(call);
      } else {
        call.onQueuedForDelivery(nowNanos);
        queue.add(call);
        queued = true;
      }
    }
    if (queued && signals.getAndIncrement() == 0) {
      DeliveryTask task = new DeliveryTask(false);
      owner = task;
      unstarted.set(task);
    }
  }

  /// Passes the queued outcomes to the callback executor, which may block or run them at once.
  ///
  /// @param mayBlock false if application code must not run on this thread
  @SuppressWarnings("ReferenceEquality") // compares identities
  void startDelivery(boolean mayBlock) {
    DeliveryTask task = unstarted.get() == null ? null : unstarted.getAndSet(null);
    if (task == null) {
      return;
    }
    if (mayBlock || executor == spareThreads) {
      execute(executor, task);
    } else {
      execute(spareThreads, () -> execute(executor, task));
    }
  }

  private void execute(Executor target, Runnable task) {
    try {
      target.execute(task);
      // the executor rejected the task or cannot start a thread
    } catch (Throwable refused) {
      if (!refusalLogged) {
        refusalLogged = true;
        LOG.warn(
            refused, "callback executor rejected a task: running callbacks on the current thread");
      }
      // Run the callbacks on this thread instead, or the callers' futures would never complete.
      task.run();
    }
  }

  /// Moves delivery to other threads if it is blocked or late. Called only by the client loop.
  ///
  /// @return nanoseconds until the next check, or `Long.MAX_VALUE` if no delivery is pending
  long checkProgress(long nowNanos) {
    // Read the queue first. A task sets deliverer before it takes an outcome, so the opposite order
    // could miss a callback that starts between the two reads.
    if (queue.isEmpty() && deliverer == null && extraTasks.isEmpty()) {
      watching = false;
      return Long.MAX_VALUE;
    }
    long count = completed.get();
    if (!watching) {
      checkedDeadlinesAtNanos = nowNanos;
    }
    if (!watching || count != seenCompleted) {
      watching = true;
      seenCompleted = count;
      seenAtNanos = nowNanos;
    } else if (nowNanos - seenAtNanos >= BLOCKED_CALLBACK_NANOS) {
      seenAtNanos = nowNanos;
      takeOver(nowNanos);
    }
    if (nowNanos - checkedDeadlinesAtNanos >= BLOCKED_CALLBACK_NANOS) {
      checkedDeadlinesAtNanos = nowNanos;
      deliverLateOutcomes(nowNanos);
    }
    return BLOCKED_CALLBACK_NANOS
        - Math.max(nowNanos - seenAtNanos, nowNanos - checkedDeadlinesAtNanos);
  }

  private void takeOver(long nowNanos) {
    Thread slow;
    synchronized (this) {
      slow = deliverer;
      if (slow == null || queue.isEmpty() || extraTasks.size() >= MAX_THREADS) {
        // Start no replacement thread if no callback is running, no other outcome is waiting, or
        // the limit of blocked threads has been reached.
        return;
      }
      extraTasks.add(owner);
      deliverer = null;
      owner = new DeliveryTask(false);
      unstarted.set(owner);
    }
    LOG.warn(
        stackOf(slow, nowNanos),
        "callback on thread "
            + slow.getName()
            + " has not returned; continuing on another thread. Do not block in callbacks");
  }

  /// Returns the stack of a blocked thread for the log, or null if one was logged recently.
  private @Nullable Throwable stackOf(@Nullable Thread blocked, long nowNanos) {
    if (blocked == null || stackThrottle.acquire(nowNanos) == LogThrottle.SUPPRESSED) {
      return null;
    }
    Throwable stack = new Throwable("the stack of thread " + blocked.getName());
    stack.setStackTrace(blocked.getStackTrace());
    return stack;
  }

  private void deliverLateOutcomes(long nowNanos) {
    owner.abandonLateReply(nowNanos);
    extraTasks.forEach(task -> task.abandonLateReply(nowNanos));
    if (queue.stream().noneMatch(call -> isLate(call, nowNanos))) {
      return;
    }
    if (!latenessLogged) {
      latenessLogged = true;
      LOG.warn(
          stackOf(deliverer, nowNanos),
          "outcomes are past their deadline: running callbacks concurrently on spare threads. Check"
              + " for a blocked callback, reply codec or callback executor");
    }
    if (!owner.begun) {
      // The executor may have dropped the task. No other is created until it has run, so every
      // later outcome would wait for its deadline too.
      tryExecuteOnSpareThread(owner);
    }
    int busy = extraTasks.size();
    for (int i = Math.min(Math.max(1, busy), MAX_THREADS - busy); i > 0; i--) {
      DeliveryTask task = new DeliveryTask(true);
      extraTasks.add(task);
      if (!tryExecuteOnSpareThread(task)) {
        extraTasks.remove(task);
        return;
      }
    }
  }

  private boolean tryExecuteOnSpareThread(DeliveryTask task) {
    try {
      spareThreads.execute(task);
      return true;
    } catch (RuntimeException | Error _) { // the next check retries
      return false;
    }
  }

  /// A call that has only just timed out is not late, because delivering it takes a moment.
  private static boolean isLate(PendingCall call, long nowNanos) {
    return nowNanos - call.deadlineNanos >= 0
        && nowNanos - call.endedNanos() >= BLOCKED_CALLBACK_NANOS;
  }

  private static void complete(PendingCall call) {
    Outcome<Payload> outcome = call.outcome();
    if (outcome == null) {
      return;
    }
    try {
      call.deliver(outcome);
    } catch (Throwable thrown) { // the remaining outcomes must still be delivered
      LOG.warn(thrown, "failed to deliver an outcome to its caller");
    }
  }

  /// Delivers queued outcomes until the queue is empty or another task takes over.
  private final class DeliveryTask implements Runnable {
    private volatile boolean begun;

    /// Whether this task runs on a spare thread, beside the owner.
    private final boolean isSpare;

    /// The call whose outcome this task is delivering.
    private volatile @Nullable PendingCall delivering;

    /// The value of [#delivering] at the previous check. Owned by the client loop.
    private @Nullable PendingCall seenDelivering;

    DeliveryTask(boolean isSpare) {
      this.isSpare = isSpare;
    }

    @Override
    public void run() {
      if (!tryBegin()) {
        // Run only once. An executor may throw and still run the task, in which case the
        // submitting thread runs it too.
        return;
      }
      if (isSpare) {
        drainQueue();
        extraTasks.remove(this);
        return;
      }
      int seen = signals.get();
      while (seen != 0) {
        deliverer = Thread.currentThread();
        drainQueue();
        boolean stillOwner = finishBatch();
        afterBatch.run();
        // No lock is needed, because this task can be replaced only while it runs callbacks.
        seen = stillOwner ? signals.addAndGet(-seen) : 0;
      }
    }

    private synchronized boolean tryBegin() {
      boolean isFirst = !begun;
      begun = true;
      return isFirst;
    }

    private void drainQueue() {
      CompletionDispatcher outer = CURRENT.get();
      CURRENT.set(CompletionDispatcher.this);
      try {
        for (PendingCall call = next(); call != null; call = next()) {
          delivering = call;
          complete(call);
          // The increment need not be atomic, because the check for blocked callbacks only tests
          // whether the count changed.
          completed.setOpaque(completed.getOpaque() + 1);
        }
      } finally {
        delivering = null;
        CURRENT.set(outer);
      }
    }

    /// If the reply codec has overrun the deadline, queues the call again without its reply.
    @SuppressWarnings("ReferenceEquality") // compares identities
    void abandonLateReply(long nowNanos) {
      PendingCall call = delivering;
      if (call != null
          && call.outcome() instanceof Outcome.Committed<Payload> done
          && !call.isDelivered()
          && call == seenDelivering
          && isLate(call, nowNanos)) {
        String reason =
            "the reply at log index " + done.index() + " arrived, but was not decoded in time";
        call.complete(call.withoutReply(new Refusal.TimedOut(reason), reason));
        queue.add(call);
      }
      seenDelivering = call;
    }

    /// Records that this thread has finished running a batch of callbacks. Returns false if one of
    /// them blocked for so long that another task now delivers the outcomes.
    private boolean finishBatch() {
      synchronized (CompletionDispatcher.this) {
        if (owner == this) {
          deliverer = null;
          return true;
        }
        extraTasks.remove(this);
        return false;
      }
    }

    private @Nullable PendingCall next() {
      return isSpare || owner == this ? queue.poll() : null;
    }
  }
}
