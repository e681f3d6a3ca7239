package io.bowline.raft.runtime.exec;

import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Runs a node's user callbacks in order and one at a time, unless one blocks.
///
/// A callback may block on a future that only a later callback completes. A watchdog timer detects
/// the stall and runs the queued callbacks on a spare thread, newest first, because the awaited
/// request was probably submitted last. A blocked callback therefore delays other outcomes,
/// including timeouts, by at most twice [#STUCK_NANOS].
///
/// If the user's executor rejects, drops or delays its task, no callback is blocked, so a spare
/// thread runs that task and keeps the order. Virtual threads are delayed while all carriers are
/// busy.
///
/// This is the callback stage. Any thread may submit.
final class CallbackExecutor extends Actor implements Executor {
  /// A callback that runs for this long is considered blocked.
  static final long STUCK_NANOS = 50_000_000L;

  private static final int MAX_CALLBACKS_PER_ITERATION = 256;

  private final NodeEnvironment environment;
  private final UserCodeGuard guard;
  private final ConcurrentLinkedDeque<Runnable> waiting = new ConcurrentLinkedDeque<>();

  /// The number of callbacks started so far. If it stays the same between two periodic checks while
  /// callbacks are queued, they are considered stalled.
  private final AtomicLong begun = new AtomicLong();

  private final AtomicInteger busySpares = new AtomicInteger();
  private final AtomicBoolean watchdogArmed = new AtomicBoolean();
  private volatile long startedAtLastCheck;

  CallbackExecutor(NodeEnvironment environment, Executor delegate, UserCodeGuard guard) {
    super(new FallbackExecutor(environment, delegate, guard));
    this.environment = environment;
    this.guard = guard;
  }

  /// Submits to the user's executor, and falls back to a spare thread if the task is rejected.
  private record FallbackExecutor(
      NodeEnvironment environment, Executor delegate, UserCodeGuard guard) implements Executor {
    @Override
    public void execute(Runnable task) {
      Throwable e = UserCodeGuard.attempt(() -> delegate.execute(task));
      if (e != null) {
        guard.reportFailure(
            "the callback executor rejected a task; running it on a spare thread of the" + " host",
            e);
        environment.spareCallbackExecutor().execute(task);
      }
    }
  }

  /// Queues a callback. Never throws or blocks.
  @Override
  public void execute(Runnable call) {
    waiting.add(call);
    try {
      wake();
    } catch (RuntimeException | Error e) { // the watchdog retries
      guard.reportFailure("no thread is available for a callback; will retry", e);
    }
    if (!waiting.isEmpty()) {
      armWatchdog();
    }
  }

  @Override
  public void runIteration() {
    for (int i = 0; i < MAX_CALLBACKS_PER_ITERATION; i++) {
      Runnable oldest = waiting.poll();
      if (oldest == null) {
        return;
      }
      call(oldest);
    }
  }

  private void call(Runnable call) {
    begun.incrementAndGet();
    guard.call("a callback", call);
  }

  private void armWatchdog() {
    if (watchdogArmed.compareAndSet(false, true)) {
      startedAtLastCheck = begun.get();
      scheduleCheck();
    }
  }

  private void scheduleCheck() {
    try {
      environment.schedule(environment.nanoTime() + STUCK_NANOS, this::checkForStall);
    } catch (RuntimeException | Error e) { // the next execute() retries
      watchdogArmed.set(false);
      guard.reportFailure(
          "cannot schedule the callback watchdog; a blocked callback will delay the others", e);
    }
  }

  /// Starts spare threads if callbacks are queued and none has started since the last check. Their
  /// number doubles each time, so that a burst of blocking callbacks takes only a few checks. Runs
  /// on the timer thread.
  private void checkForStall() {
    if (waiting.isEmpty()) {
      watchdogArmed.set(false);
      if (!waiting.isEmpty()) {
        armWatchdog();
      }
      return;
    }
    long started = begun.get();
    if (started == startedAtLastCheck) {
      try {
        int threads = Math.max(1, busySpares.get());
        for (int i = 0; i < threads && !waiting.isEmpty(); i++) {
          environment
              .spareCallbackExecutor()
              .execute(isRunning() ? this::drainNewestFirst : this::drainInOrder);
        }
      } catch (Throwable e) { // all spare threads are busy; the next check retries
        guard.reportFailure("no thread is available for a callback; will retry", e);
      }
    }
    startedAtLastCheck = started;
    scheduleCheck();
  }

  private void drainInOrder() {
    while (hasWork() && !isRunning()) {
      run(); // if a task is scheduled
      wakeOnCallingThread(); // if none could be
    }
  }

  private void drainNewestFirst() {
    busySpares.incrementAndGet();
    try {
      for (Runnable newest = waiting.pollLast(); newest != null; newest = waiting.pollLast()) {
        call(newest);
      }
    } finally {
      busySpares.decrementAndGet();
    }
  }

  @Override
  public void onFailure(Throwable cause) {
    guard.reportException("the callback stage", cause);
  }

  @Override
  public boolean hasWork() {
    return !waiting.isEmpty();
  }
}
