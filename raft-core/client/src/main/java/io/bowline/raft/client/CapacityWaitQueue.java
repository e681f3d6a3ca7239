package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Holds the calls that wait for a client's in-flight limits, and admits them in arrival order.
///
/// By default, only blocking calls wait. The client loop refuses them after a tenth of their
/// timeout, so that a burst passes and an overload is still reported early.
///
/// With `waitForCapacity`, all calls wait, and the loop needs no timer for them. All calls have the
/// same timeout and none overtakes a waiting call, so the calls that hold the capacity end before a
/// waiting call's deadline. Closing the client empties the queue in the same way.
///
/// An application thread blocks while its call waits, so it adds at most one call. A callback of
/// any client must not block, so calls from callbacks are bounded by a second limit of the same
/// size.
///
/// Thread-safe. It has no lock, because the loop would queue for it among thousands of threads.
final class CapacityWaitQueue {
  private final ClientLimits limits;
  private final InFlightLimiter inFlight;
  private final InFlightLimiter fromCallbacks;

  /// Hands an admitted call to the client loop without running the loop.
  private final Consumer<PendingCall> mailbox;

  /// Makes the client loop call [#admitWaiting].
  private final Runnable wakeLoop;

  private final AtomicLong arrivals = new AtomicLong();
  private final ConcurrentSkipListMap<Long, Waiter> waiters = new ConcurrentSkipListMap<>();

  CapacityWaitQueue(
      ClientLimits limits,
      InFlightLimiter inFlight,
      Consumer<PendingCall> mailbox,
      Runnable wakeLoop) {
    this.limits = limits;
    this.inFlight = inFlight;
    this.fromCallbacks = new InFlightLimiter(limits.maxInFlight(), limits.maxInFlightBytes());
    this.mailbox = mailbox;
    this.wakeLoop = wakeLoop;
  }

  /// Reserves capacity and returns null, or returns the refusal if the call would have to wait.
  @Nullable Refusal tryAcquire(int length) {
    Waiter first = first();
    return first == null ? inFlight.tryAcquire(length) : first.full;
  }

  /// Queues a call for which [#tryAcquire] returned `full`. If an application thread asks for a
  /// future, this method blocks it until the call is admitted, interrupted or overdue.
  ///
  /// @return an action that withdraws the call if it is still waiting
  Runnable add(PendingCall call, Refusal full, long nowNanos) {
    boolean isFromCallback = !call.blocking && CompletionDispatcher.isInCallback();
    Refusal tooMany = isFromCallback ? fromCallbacks.tryAcquire(call.payload.length()) : null;
    if (tooMany != null) {
      refuse(call, tooMany);
      return () -> {};
    }
    Waiter waiter = new Waiter(call, full, isFromCallback, nowNanos);
    waiters.put(waiter.arrival, waiter);
    wakeLoop.run();
    if (!call.blocking && !isFromCallback) {
      waiter.awaitAdmission(call.deadlineNanos - nowNanos);
    }
    return waiter::withdraw;
  }

  /// Admits the waiting calls that fit now, and refuses those that have waited for too long. Called
  /// only by the client loop.
  ///
  /// @return whether a call was admitted
  boolean admitWaiting(long nowNanos) {
    boolean hasAdmitted = false;
    for (Waiter first = first(); first != null; first = first()) {
      int length = first.call.payload.length();
      Refusal full = inFlight.tryAcquire(length);
      if (full != null && first.untilRefusalNanos(nowNanos) > 0) {
        break;
      }
      if (!first.endWait()) { // its caller has just withdrawn it
        if (full == null) {
          inFlight.release(1, length);
        }
      } else if (full == null) {
        mailbox.accept(first.call);
        hasAdmitted = true;
      } else {
        refuse(first.call, full);
      }
      // Remove it last, so that its caller's next call cannot reach the mailbox before it.
      waiters.remove(first.arrival);
      if (first.isFromCallback) {
        fromCallbacks.release(1, length);
      }
    }
    return hasAdmitted;
  }

  /// Returns the time until a waiting call must be refused, or `Long.MAX_VALUE`.
  long untilRefusalNanos(long nowNanos) {
    Waiter first = first();
    return first == null ? Long.MAX_VALUE : first.untilRefusalNanos(nowNanos);
  }

  private @Nullable Waiter first() {
    Map.Entry<Long, Waiter> first = waiters.firstEntry();
    return first == null ? null : first.getValue();
  }

  private static void refuse(PendingCall call, Refusal refusal) {
    call.deliver(new Outcome.NotCommitted<>(refusal, null));
  }

  private final class Waiter {
    final long arrival = arrivals.getAndIncrement();
    final PendingCall call;
    final Refusal full;
    final boolean isFromCallback;
    private final long sinceNanos;
    private final CompletableFuture<Boolean> waitEnded = new CompletableFuture<>();

    Waiter(PendingCall call, Refusal full, boolean isFromCallback, long sinceNanos) {
      this.call = call;
      this.full = full;
      this.isFromCallback = isFromCallback;
      this.sinceNanos = sinceNanos;
    }

    long untilRefusalNanos(long nowNanos) {
      return limits.waitForCapacity()
          ? Long.MAX_VALUE
          : Math.max(0, sinceNanos + limits.timeoutNanos() / 10 - nowNanos);
    }

    /// Returns true only once. The thread that receives true decides the fate of the call.
    boolean endWait() {
      return waitEnded.complete(true);
    }

    boolean withdraw() {
      if (!endWait()) {
        return false;
      }
      waiters.remove(arrival);
      wakeLoop.run(); // a smaller call may fit
      return true;
    }

    /// Blocks until admission. The timeout or an interrupt, which stays set, refuses the call.
    void awaitAdmission(long timeoutNanos) {
      try {
        waitEnded.get(timeoutNanos, TimeUnit.NANOSECONDS);
      } catch (TimeoutException _) {
        refuseIfWaiting(
            "the call waited for capacity (maxInFlight, maxInFlightBytes) until its deadline");
      } catch (InterruptedException _) {
        refuseIfWaiting("the caller was interrupted while it waited for capacity");
        Thread.currentThread().interrupt();
      } catch (ExecutionException never) {
        throw new AssertionError("an admission must not complete exceptionally", never);
      }
    }

    private void refuseIfWaiting(String reason) {
      if (withdraw()) {
        refuse(call, new Refusal.TimedOut(reason));
      }
    }
  }
}
