package io.bowline.raft.runtime.request;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/**
 * A proposal or a query on its way. It ends once, by the first of these: the apply stage, the
 * deadline, a refusal or the end of the node. What was admitted for it is given back when two
 * things are true, in either order: its caller was told, and nothing of it waits here any more.
 */
public abstract sealed class PendingRequest permits Proposal, Query {
  private static final int ENDED = 1;
  private static final int TOLD = 2;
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

  /** Whose share it counts in, if it came to a crowded node; set before it enters the mailbox. */
  FairShareLimiter.@Nullable Charge charge;

  @SuppressWarnings("unused") // by its handle
  private volatile int state;

  PendingRequest(long deadlineNanos, @Nullable ReplyBuffer replyBuffer) {
    this.deadlineNanos = deadlineNanos;
    this.replyBuffer = replyBuffer;
  }

  /** What it counts in memory from its admission on. */
  public abstract long heldBytes();

  /**
   * All three at once, where the caller is told in the same turn in which nothing waits any more;
   * false if anything has happened to it before: then each goes by itself.
   */
  final boolean isOverAtOnce() {
    return over(STATE.compareAndSet(this, 0, ENDED | TOLD | SETTLED));
  }

  /** True for the first caller only, which then says how it ended. */
  final boolean end() {
    return ((int) STATE.getAndBitwiseOr(this, ENDED) & ENDED) == 0;
  }

  final boolean isEnded() {
    return (state & ENDED) != 0;
  }

  /** Its caller knows; true if that was the last: it is given back now. */
  final boolean told() {
    return over(((int) STATE.getAndBitwiseOr(this, TOLD) & (TOLD | SETTLED)) == SETTLED);
  }

  /** Refused, applied or answered: nothing of it waits; true if that was the last. */
  final boolean settled() {
    return over(
        (state & SETTLED) == 0
            && ((int) STATE.getAndBitwiseOr(this, SETTLED) & (TOLD | SETTLED)) == TOLD);
  }

  private boolean over(boolean isOver) {
    if (isOver) {
      discharge();
    }
    return isOver;
  }

  /** It counts in nobody's share any more. */
  final void discharge() {
    FairShareLimiter.Charge held = charge;
    if (held != null) {
      charge = null;
      held.release(this);
    }
  }
}
