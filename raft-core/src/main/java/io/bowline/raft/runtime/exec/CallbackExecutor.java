package io.bowline.raft.runtime.exec;

import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs a node's user callbacks in order and one at a time, unless one blocks.
 *
 * <p>A callback may block on a future that only a later callback completes. A watchdog detects the
 * stall and runs the queued callbacks on a spare thread, newest first, because the awaited request
 * was probably submitted last. A blocked callback therefore delays other outcomes, including
 * timeouts, by at most twice {@link #STUCK_NANOS}. The watchdog also covers a user executor that
 * rejects or drops tasks.
 *
 * <p>This is the callback stage. Any thread may submit.
 */
final class CallbackExecutor extends Actor implements Executor {
  /** A callback that runs for this long is considered blocked. */
  static final long STUCK_NANOS = 50_000_000L;

  private static final int MOST_A_TURN = 256;

  private final NodeEnvironment environment;
  private final UserCodeGuard foreign;
  private final ConcurrentLinkedDeque<Runnable> waiting = new ConcurrentLinkedDeque<>();

  /** The number of callbacks started so far. The watchdog uses it to detect progress. */
  private final AtomicLong begun = new AtomicLong();

  private final AtomicBoolean watched = new AtomicBoolean();
  private volatile long seen;

  CallbackExecutor(NodeEnvironment environment, Executor given, UserCodeGuard foreign) {
    super(new HandOver(environment, given, foreign));
    this.environment = environment;
    this.foreign = foreign;
  }

  /** Submits to the user's executor, and falls back to a spare thread if the task is rejected. */
  private record HandOver(NodeEnvironment environment, Executor given, UserCodeGuard foreign)
      implements Executor {
    @Override
    public void execute(Runnable turn) {
      Throwable e = UserCodeGuard.attempt(() -> given.execute(turn));
      if (e != null) {
        foreign.tell(
            "the callback executor rejected a task; running it on a spare thread of the" + " host",
            e);
        environment.spareCallbacks().execute(turn);
      }
    }
  }

  /** Queues a callback. Never throws or blocks. */
  @Override
  public void execute(Runnable call) {
    waiting.add(call);
    try {
      wake();
    } catch (RuntimeException | Error e) { // the watchdog retries
      foreign.tell("no thread is available for a callback; will retry", e);
    }
    if (!waiting.isEmpty()) {
      watch();
    }
  }

  @Override
  public void turn() {
    for (int i = 0; i < MOST_A_TURN; i++) {
      Runnable oldest = waiting.poll();
      if (oldest == null) {
        return;
      }
      call(oldest);
    }
  }

  private void call(Runnable call) {
    begun.incrementAndGet();
    foreign.call("a callback", call);
  }

  private void watch() {
    if (watched.compareAndSet(false, true)) {
      seen = begun.get();
      lookLater();
    }
  }

  private void lookLater() {
    try {
      environment.schedule(environment.nanoTime() + STUCK_NANOS, this::look);
    } catch (RuntimeException | Error e) { // the next execute() retries
      watched.set(false);
      foreign.tell(
          "cannot schedule the callback watchdog; a blocked callback will delay the others", e);
    }
  }

  /**
   * Starts a spare thread if callbacks are queued and none has started since the last check. Runs
   * on the timer thread.
   */
  private void look() {
    if (waiting.isEmpty()) {
      watched.set(false);
      if (!waiting.isEmpty()) {
        watch();
      }
      return;
    }
    long now = begun.get();
    if (now == seen) {
      try {
        environment.spareCallbacks().execute(this::overtake);
      } catch (Throwable e) { // all spare threads are busy; the next check retries
        foreign.tell("no thread is available for a callback; will retry", e);
      }
    }
    seen = now;
    lookLater();
  }

  private void overtake() {
    Runnable newest = waiting.pollLast();
    while (newest != null) {
      call(newest);
      newest = waiting.pollLast();
    }
  }

  @Override
  public void failed(Throwable cause) {
    foreign.threw("the callback stage", cause);
  }

  @Override
  public boolean hasWork() {
    return !waiting.isEmpty();
  }
}
