package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.service.Request;
import org.jspecify.annotations.Nullable;

/** One call of a client, as its {@link CheckedCallHistory} keeps it. */
public final class RecordedCall<C> {
  final long serial;
  final Request<C> request;
  final int slot;
  final long invoked;
  final long acknowledgedBefore;
  final long asked;
  long answered;
  long returned;
  long frozenBefore;
  long within = Long.MAX_VALUE;
  long index;
  long bytes;
  @Nullable Object reply;
  CheckedCallHistory.State state = CheckedCallHistory.State.PENDING;
  long termBefore;
  long cutsBefore;
  FaultFreeCallListener.@Nullable Asked inCalm;
  ReadMode mode = ReadMode.linearizable();

  boolean mayBeStale;

  RecordedCall(
      long serial,
      Request<C> request,
      int slot,
      long invoked,
      long acknowledgedBefore,
      long asked) {
    this.serial = serial;
    this.request = request;
    this.slot = slot;
    this.invoked = invoked;
    this.acknowledgedBefore = acknowledgedBefore;
    this.asked = asked;
  }

  Request<C> request() {
    return request;
  }

  /** In which a query is asked. */
  public ReadMode mode() {
    return mode;
  }

  /** Whether its answer is held to no order with other calls. */
  public boolean mayBeStale() {
    return mayBeStale;
  }

  public long serial() {
    return serial;
  }

  public int slot() {
    return slot;
  }

  /** Its call's position among all calls and returns. */
  public long asked() {
    return asked;
  }

  /** Its return's; 0 without one. */
  public long answered() {
    return answered;
  }

  public @Nullable Object reply() {
    return reply;
  }

  public C value() {
    return request.value();
  }

  /** It ends within so long, by the caller's clock; a machine that stands still has none. */
  public void endsWithin(long nanos) {
    within = nanos;
  }

  /** In calm it counts as that. */
  public void isAsked(FaultFreeCallListener.Kind kind, FaultFreeCallListener.Caller caller) {
    if (inCalm != null) {
      inCalm.is(kind, caller);
    }
  }

  /** The highest index that had been acknowledged, to anybody, before it was asked. */
  long acknowledgedBefore() {
    return acknowledgedBefore;
  }

  CheckedCallHistory.State state() {
    return state;
  }

  public boolean isQuery() {
    return request.query();
  }

  public long index() {
    return index;
  }

  @Override
  public String toString() {
    return request
        + (isQuery() ? " " + mode : "")
        + " of client "
        + slot
        + ", asked at "
        + invoked
        + ", "
        + state
        + " at "
        + returned;
  }
}
