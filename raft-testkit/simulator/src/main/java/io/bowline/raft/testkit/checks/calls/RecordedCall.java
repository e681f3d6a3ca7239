package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.values.ValueText;
import io.bowline.raft.testkit.workload.SerialCodec;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// One call of a client, as its [CheckedCallHistory] keeps it.
public final class RecordedCall<C> {
  final long serial;
  final Request<C> request;
  final int slot;
  final long invoked;
  final long acknowledgedBefore;
  final long invokePosition;
  private final SerialCodec<C> codec;
  long returnPosition;
  long returned;
  long frozenBefore;
  long timeoutNanos = Long.MAX_VALUE;
  long index;
  long bytes;
  @Nullable Object reply;
  CheckedCallHistory.State state = CheckedCallHistory.State.PENDING;
  long termBefore;
  long powerCutsBefore;
  FaultFreeCallListener.@Nullable TrackedCall faultFreeCall;
  ReadMode mode = ReadMode.linearizable();

  boolean mayBeStale;

  RecordedCall(
      long serial,
      Request<C> request,
      int slot,
      long invoked,
      long acknowledgedBefore,
      long invokePosition,
      SerialCodec<C> codec) {
    this.codec = codec;
    this.serial = serial;
    this.request = request;
    this.slot = slot;
    this.invoked = invoked;
    this.acknowledgedBefore = acknowledgedBefore;
    this.invokePosition = invokePosition;
  }

  Request<C> request() {
    return request;
  }

  /// Returns the read mode, which applies only to queries.
  public ReadMode mode() {
    return mode;
  }

  /// Whether the reply is exempt from the linearizability check.
  public boolean mayBeStale() {
    return mayBeStale;
  }

  public long serial() {
    return serial;
  }

  public int slot() {
    return slot;
  }

  /// Returns the sequence number of this call's start. The starts and completions of all calls are
  /// numbered in the order in which they happen.
  public long invokePosition() {
    return invokePosition;
  }

  /// Returns the sequence number of this call's completion among the starts and completions of all
  /// calls, or 0 while it is pending.
  public long returnPosition() {
    return returnPosition;
  }

  public @Nullable Object reply() {
    return reply;
  }

  C value() {
    return request.value();
  }

  /// Makes the call through the function that matches its record. This is a workload's only access
  /// to the value, so it cannot record a query and send a command.
  public <T> T send(Function<C, T> commands, BiFunction<C, ReadMode, T> queries) {
    codec.serial(serial);
    try {
      return isQuery() ? queries.apply(value(), mode) : commands.apply(value());
    } finally {
      codec.serial(0);
    }
  }

  /// Sets the call's timeout. Time during which the caller's machine is paused does not count.
  public void setTimeout(long nanos) {
    timeoutNanos = nanos;
  }

  /// Sets the kind of call and caller by which latencies are grouped. Has an effect only on a call
  /// that started while no faults were injected.
  public void classify(FaultFreeCallListener.Kind kind, FaultFreeCallListener.Caller caller) {
    if (faultFreeCall != null) {
      faultFreeCall.classify(kind, caller);
    }
  }

  /// Returns the highest index acknowledged to any client before this call started.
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
    return ValueText.printable(request)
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
