package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the calls that wait for a client's in-flight limits, and admits them in arrival order.
 *
 * <p>An application thread blocks while its call waits, so it adds at most one call. A callback of
 * any client must not block, so calls from callbacks are bounded by a second limit of the same
 * size.
 *
 * <p>Queued callbacks' calls need no timer. All calls have the same timeout and none overtakes a
 * waiting call, so the calls that hold the capacity end before a waiting call's deadline. Closing
 * the client empties the queue in the same way.
 *
 * <p>Thread-safe. Application code never runs under this object's lock.
 */
final class CapacityWaitQueue {
  /** A waiting call. {@code admitted} releases the blocked thread, and is null for a callback. */
  private record Waiter(PendingCall call, @Nullable CompletableFuture<Boolean> admitted) {}

  private final InFlightLimiter inFlight;
  private final InFlightLimiter fromCallbacks;

  /** Hands an admitted call to the client loop without running the loop. */
  private final Consumer<PendingCall> mailbox;

  private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

  CapacityWaitQueue(ClientLimits limits, InFlightLimiter inFlight, Consumer<PendingCall> mailbox) {
    this.inFlight = inFlight;
    this.fromCallbacks = new InFlightLimiter(limits.maxInFlight(), limits.maxInFlightBytes());
    this.mailbox = mailbox;
  }

  /** Admits or queues a call without blocking. Refuses it if too many such calls are waiting. */
  void enqueue(PendingCall call) {
    Refusal full;
    synchronized (this) {
      if (waiters.isEmpty() && tryAdmit(call)) {
        return;
      }
      full = fromCallbacks.tryAcquire(call.payload.length());
      if (full == null) {
        waiters.add(new Waiter(call, null));
        return;
      }
    }
    call.deliver(new Outcome.NotCommitted<>(full, null));
  }

  /**
   * Blocks until the call is admitted. The timeout or an interrupt, which stays set, refuses it.
   */
  void await(PendingCall call, long timeoutNanos) {
    CompletableFuture<Boolean> admitted;
    synchronized (this) {
      if (waiters.isEmpty() && tryAdmit(call)) {
        return;
      }
      admitted = new CompletableFuture<>();
      waiters.add(new Waiter(call, admitted));
    }
    try {
      admitted.get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      refuseIfWaiting(
          call, "the call waited for capacity (maxInFlight, maxInFlightBytes) until its deadline");
    } catch (InterruptedException e) {
      refuseIfWaiting(call, "the caller was interrupted while it waited for capacity");
      Thread.currentThread().interrupt();
    } catch (ExecutionException never) {
      throw new AssertionError("an admission must not complete exceptionally", never);
    }
  }

  private void refuseIfWaiting(PendingCall call, String reason) {
    if (withdraw(call)) {
      call.deliver(new Outcome.NotCommitted<>(new Refusal.TimedOut(reason), null));
    }
  }

  @SuppressWarnings("ReferenceEquality") // compares identities
  private synchronized boolean withdraw(PendingCall call) {
    return waiters.removeIf(waiter -> waiter.call == call);
  }

  /** Admits the waiting calls that fit now, and returns whether there were any. */
  synchronized boolean admitWaiting() {
    int before = waiters.size();
    while (!waiters.isEmpty() && tryAdmit(waiters.element().call)) {
      Waiter waiter = waiters.remove();
      if (waiter.admitted == null) {
        fromCallbacks.release(1, waiter.call.payload.length());
      } else {
        waiter.admitted.complete(true);
      }
    }
    return waiters.size() < before;
  }

  private boolean tryAdmit(PendingCall call) {
    boolean fits = inFlight.tryAcquire(call.payload.length()) == null;
    if (fits) {
      mailbox.accept(call);
    }
    return fits;
  }
}
