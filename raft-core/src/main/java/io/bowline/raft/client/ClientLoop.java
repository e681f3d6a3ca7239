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
    void happen(DispatcherSelector conversations);
  }

  private static final GuardedLogger LOG = GuardedLogger.of(ClientLoop.class);

  /** Iterations that a posting thread runs before it moves the remaining work to the executor. */
  private static final int ROUNDS_AT_A_TIME = 16;

  private final ClientEnvironment environment;
  private final DispatcherSelector conversations;
  private final CompletionDispatcher deliveries;
  private final ConcurrentLinkedQueue<Event> mailbox = new ConcurrentLinkedQueue<>();
  private final AtomicInteger signals = new AtomicInteger();

  /**
   * Cancels the loop's single timer, which fires no later than the next deadline. Accessed only by
   * the thread running the loop.
   */
  private @Nullable Runnable cancelTimer;

  private long timerNanos;

  /** Runs once, after the client and all its connections have closed. */
  private final Runnable atEnd;

  private boolean over;

  ClientLoop(
      ClientLimits limits,
      ClientTransport transport,
      ClientEnvironment environment,
      Executor callbacks,
      InFlightLimiter budget,
      ClientCounters counters,
      Runnable atEnd) {
    this.environment = environment;
    this.atEnd = atEnd;
    this.deliveries = new CompletionDispatcher(callbacks, this::signal);
    this.conversations =
        new DispatcherSelector(limits, transport, this, environment, budget, counters);
  }

  /**
   * Throws if this thread is running a callback, because the awaited outcome would be queued after
   * that callback.
   */
  void refuseWaitInCallback() {
    if (deliveries.isDelivering()) {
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
    if (!deliveries.collects()) {
      StackSpaceProbe.require();
    }
  }

  void post(Event event) {
    mailbox.add(event);
    if (!deliveries.collects()) {
      signal();
    } // Otherwise the callback thread signals once, after its last callback.
  }

  private void signal() {
    if (signals.getAndIncrement() == 0) {
      run();
    }
  }

  private void run() {
    int round = 0;
    int seen = signals.get();
    while (seen != 0) {
      if (round++ == ROUNDS_AT_A_TIME && handOver()) {
        return;
      }
      round();
      seen = signals.addAndGet(-seen);
    }
  }

  private boolean handOver() {
    try {
      environment.executor().execute(this::run);
      return true;
      // the executor is shut down or cannot start a thread
    } catch (RuntimeException | Error refused) {
      return false;
    }
  }

  private void round() {
    long now = environment.nanoTime();
    conversations.begin(now);
    try {
      for (Event event = mailbox.poll(); event != null; event = mailbox.poll()) {
        event.happen(conversations);
      }
      conversations.proceed();
    } catch (RuntimeException | Error broken) {
      breakDown(broken);
    }
    try {
      tell(now);
    } catch (RuntimeException | Error broken) {
      breakDown(broken);
      deliveries.deliver(conversations.takeEnded());
    }
  }

  private void tell(long now) {
    deliveries.deliver(conversations.takeEnded());
    if (conversations.isOver() && !over) {
      over = true;
      atEnd.run();
    }
    arm(now, Math.min(conversations.untilNextNanos(), deliveries.watch(now)));
  }

  /** Closes the client after a bug in it or in the transport, so that no caller waits forever. */
  private void breakDown(Throwable broken) {
    LOG.error(broken, "client loop failed and the client was closed: open a new client");
    try {
      conversations.breakOff("client loop failed: " + broken);
    } catch (RuntimeException | Error again) {
      LOG.error(again, "could not close the client after its loop failed");
    }
  }

  private void arm(long now, long wait) {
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
