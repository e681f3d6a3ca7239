package io.bowline.raft.client;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.threads.StackSpaceProbe;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The client's event loop. It has no thread of its own and runs on whichever thread posts an event.
 *
 * <p>One thread runs the loop at a time; other threads enqueue their events and return. A single
 * request is therefore sent on the caller's thread, and events that arrive during an iteration are
 * batched into the next one.
 */
final class ClientLoop {
  /** An event that the loop applies to the request dispatchers. */
  interface Event {
    void applyTo(RequestDispatcherSelector dispatchers);
  }

  private static final GuardedLogger LOG = GuardedLogger.of(ClientLoop.class);

  /** Iterations that a posting thread runs before it moves the remaining work to the executor. */
  private static final int MAX_INLINE_ITERATIONS = 16;

  private final ClientEnvironment environment;
  private final RequestDispatcherSelector dispatchers;
  private final CompletionDispatcher completions;
  private final ConcurrentLinkedQueue<Event> mailbox = new ConcurrentLinkedQueue<>();
  private final AtomicInteger signals = new AtomicInteger();

  /**
   * Cancels the loop's single timer, which fires no later than the next deadline. Accessed only by
   * the thread running the loop.
   */
  private @Nullable Runnable cancelTimer;

  private long timerNanos;

  /** Runs once, after the client and all its connections have closed. */
  private final Runnable onTermination;

  private boolean terminated;

  ClientLoop(
      ClientLimits limits,
      ClientTransport transport,
      ClientEnvironment environment,
      Executor callbacks,
      InFlightLimiter budget,
      ClientCounters counters,
      Runnable onTermination) {
    this.environment = environment;
    this.onTermination = onTermination;
    this.completions = new CompletionDispatcher(callbacks, this::signal);
    this.dispatchers =
        new RequestDispatcherSelector(limits, transport, this, environment, budget, counters);
  }

  /**
   * Throws if this thread is running a callback, because the awaited outcome would be queued after
   * that callback.
   */
  void refuseWaitInCallback() {
    if (completions.isDelivering()) {
      throw new IllegalStateException(
          "a callback must not block on its own client: use the asynchronous submit"
              + " or query instead");
    }
  }

  /**
   * Checks that the caller has enough stack to run the loop. Skipped in callbacks, which only
   * enqueue events.
   */
  void requireStack() {
    if (!completions.defersSubmissions()) {
      StackSpaceProbe.require();
    }
  }

  void post(Event event) {
    mailbox.add(event);
    // Events posted from callbacks are batched: that thread signals once, after its last callback.
    if (!completions.defersSubmissions()) {
      signal();
    }
  }

  private void signal() {
    if (signals.getAndIncrement() == 0) {
      run();
    }
  }

  private void run() {
    int iteration = 0;
    int seen = signals.get();
    while (seen != 0) {
      if (iteration++ == MAX_INLINE_ITERATIONS && moveToExecutor()) {
        return;
      }
      runIteration();
      seen = signals.addAndGet(-seen);
    }
  }

  private boolean moveToExecutor() {
    try {
      environment.executor().execute(this::run);
      return true;
      // the executor is shut down or cannot start a thread
    } catch (RuntimeException | Error refused) {
      return false;
    }
  }

  private void runIteration() {
    long now = environment.nanoTime();
    dispatchers.beginIteration(now);
    try {
      for (Event event = mailbox.poll(); event != null; event = mailbox.poll()) {
        event.applyTo(dispatchers);
      }
      dispatchers.dispatch();
    } catch (RuntimeException | Error failure) {
      abort(failure);
    }
    try {
      finishIteration(now);
    } catch (RuntimeException | Error failure) {
      abort(failure);
      completions.deliver(dispatchers.takeCompleted());
    }
  }

  private void finishIteration(long now) {
    completions.deliver(dispatchers.takeCompleted());
    if (dispatchers.isTerminated() && !terminated) {
      terminated = true;
      onTermination.run();
    }
    scheduleTimer(now, Math.min(dispatchers.untilNextNanos(), completions.checkProgress(now)));
  }

  /** Closes the client after a bug in it or in the transport, so that no caller waits forever. */
  private void abort(Throwable failure) {
    LOG.error(failure, "client loop failed and the client was closed: open a new client");
    try {
      dispatchers.abort("client loop failed: " + failure);
    } catch (RuntimeException | Error again) {
      LOG.error(again, "could not close the client after its loop failed");
    }
  }

  private void scheduleTimer(long now, long wait) {
    Runnable cancel = cancelTimer;
    if (wait == Long.MAX_VALUE) {
      if (cancel != null) {
        cancelTimer = null;
        cancel.run();
      }
      return;
    }
    long deadline = now + wait;
    if (cancel != null) {
      if (timerNanos - deadline <= 0) {
        return; // the existing timer fires earlier and will be rescheduled then
      }
      cancel.run();
    }
    timerNanos = deadline;
    cancelTimer = environment.schedule(deadline, () -> post(due -> cancelTimer = null));
  }
}
