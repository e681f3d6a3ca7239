package io.bowline.raft.runtime.request;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/// A proposal or query in progress. It has three atomic flags, which any stage may set:
///
/// - *Completed*: its outcome is decided, by the first of the apply stage, the deadline, a refusal
///   or shutdown.
/// - *Notified*: the caller has received the outcome.
/// - *Settled*: the node has no more work for it.
///
/// Its admission capacity is released once it is both notified and settled, in either order.
public abstract sealed class PendingRequest permits Proposal, Query {
  private static final int COMPLETED = 1;
  private static final int NOTIFIED = 2;
  private static final int SETTLED = 4;
  private static final VarHandle STATE;

  static {
    try {
      STATE = MethodHandles.lookup().findVarHandle(PendingRequest.class, "state", int.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  final long deadlineNanos;
  public final @Nullable ReplyBuffer replyBuffer;

  /// The callers whose fair share of capacity this request counts against, or null if the node was
  /// lightly loaded. Set before the request is queued.
  FairShareLimiter.@Nullable Charge charge;

  /// Whether only the library waits for this local request, so that its outcome need not queue
  /// behind the application's callbacks. Set before the request is queued.
  public boolean isInternal;

  @SuppressWarnings("unused") // updated through STATE
  private volatile int state;

  PendingRequest(long deadlineNanos, @Nullable ReplyBuffer replyBuffer) {
    this.deadlineNanos = deadlineNanos;
    this.replyBuffer = replyBuffer;
  }

  /// The number of bytes that this request counts against the node's limit on outstanding requests.
  public abstract long heldBytes();

  /// Records in one atomic step that the outcome is decided, the caller is notified and the node
  /// has no more work for the request. Returns false if any of these was already recorded; they
  /// must then be recorded separately.
  final boolean tryCompleteAndSettle() {
    return releaseChargeIf(STATE.compareAndSet(this, 0, COMPLETED | NOTIFIED | SETTLED));
  }

  /// Marks the request as completed. Only the first caller gets true, and must deliver the outcome.
  final boolean tryComplete() {
    return ((int) STATE.getAndBitwiseOr(this, COMPLETED) & COMPLETED) == 0;
  }

  final boolean isCompleted() {
    return (state & COMPLETED) != 0;
  }

  /// Records that the caller has received the outcome. Returns true if the node has finished its
  /// work too, so that the request must stop counting against the node's limits.
  final boolean markNotified() {
    return releaseChargeIf(
        ((int) STATE.getAndBitwiseOr(this, NOTIFIED) & (NOTIFIED | SETTLED)) == SETTLED);
  }

  /// Records that the node has no more work for the request. Returns true if the caller has
  /// received the outcome too, so that the request must stop counting against the node's limits.
  final boolean markSettled() {
    return releaseChargeIf(
        (state & SETTLED) == 0
            && ((int) STATE.getAndBitwiseOr(this, SETTLED) & (NOTIFIED | SETTLED)) == NOTIFIED);
  }

  private boolean releaseChargeIf(boolean finished) {
    if (finished) {
      releaseCharge();
    }
    return finished;
  }

  /// Stops counting this request towards the usage of its client connection and session.
  final void releaseCharge() {
    FairShareLimiter.Charge held = charge;
    if (held != null) {
      charge = null;
      held.release(this);
    }
  }
}
