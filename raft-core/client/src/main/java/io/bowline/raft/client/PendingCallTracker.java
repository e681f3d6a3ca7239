package io.bowline.raft.client;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Tracks the commands and queries of one `RequestDispatcher` until they complete, and decides
/// which outcome to report when a call is refused or times out, or the client closes. Accessed only
/// from the client's event loop.
final class PendingCallTracker {
  private final long timeoutNanos;
  private final InFlightLimiter budget;

  private final PendingCall.DeadlineQueue calls = new PendingCall.DeadlineQueue();

  private final List<PendingCall> completed = new ArrayList<>();

  /// The number and size of the completed calls that count against the in-flight limits.
  private int completedCalls;

  private long completedBytes;

  /// When a call last timed out, or null if none has.
  private @Nullable Long lastTimeoutNanos;

  PendingCallTracker(long timeoutNanos, InFlightLimiter budget) {
    this.timeoutNanos = timeoutNanos;
    this.budget = budget;
  }

  void add(PendingCall call) {
    calls.add(call);
  }

  /// Returns the call with the earliest deadline, or null.
  @Nullable PendingCall first() {
    return calls.first();
  }

  boolean isEmpty() {
    return calls.first() == null;
  }

  void complete(PendingCall call, Outcome<Payload> outcome) {
    call.complete(outcome);
    if (call.isWatchRead()) {
      calls.remove(call);
      call.deliver(outcome); // runs no application code
      return;
    }
    completed.add(call); // first, so that an OutOfMemoryError leaves the call pending
    calls.remove(call);
    call.releaseSequence();
    completedCalls++;
    completedBytes += call.payload.length();
  }

  /// Queues the outcome of a watch for delivery with those of the other calls.
  void addCompletedWatch(PendingCall call) {
    completed.add(call);
  }

  /// Completes a refused call. The outcome is `Unknown` if an earlier attempt may have been
  /// applied.
  void refuse(PendingCall call, Refusal refusal, @Nullable NodeId leader) {
    complete(
        call,
        call.mayHaveBeenApplied()
            ? new Outcome.Unknown<>(
                "an earlier attempt was not answered, and the retry was refused: " + refusal)
            : new Outcome.NotCommitted<>(refusal, leader));
  }

  void refuseAll(Refusal refusal) {
    for (PendingCall call = calls.first(); call != null; call = calls.first()) {
      refuse(call, refusal, null);
    }
  }

  /// Completes the calls whose deadline has passed.
  ///
  /// @param lastFailure the client's most recent failure, to include in the timeout message
  /// @param wrongGroup the refusal from a node that does not have the expected group, if any; it is
  ///   reported instead of the timeout because it explains the cause
  void expireOverdue(
      long now, Object lastFailure, @Nullable Refusal wrongGroup, @Nullable NodeId leader) {
    for (PendingCall first = calls.first();
        first != null && first.deadlineNanos - now <= 0;
        first = calls.first()) {
      lastTimeoutNanos = now;
      String detail = "no answer within " + timeoutNanos / 1_000_000 + " ms; " + lastFailure;
      Refusal known = first.notYet() == null ? wrongGroup : first.notYet();
      complete(
          first,
          first.mayHaveBeenApplied()
              ? new Outcome.Unknown<>(detail)
              : new Outcome.NotCommitted<>(
                  known == null ? new Refusal.TimedOut(detail) : known, leader));
    }
  }

  /// Whether a call timed out within the last `timeout`.
  boolean hasRecentTimeout(long now) {
    return lastTimeoutNanos != null && now - lastTimeoutNanos < timeoutNanos;
  }

  /// Completes all calls because the client is closed.
  void abortAll(String reason, @Nullable NodeId leader) {
    for (PendingCall call = calls.first(); call != null; call = calls.first()) {
      complete(
          call,
          call.mayHaveBeenApplied()
              ? new Outcome.Unknown<>(reason)
              : new Outcome.NotCommitted<>(new Refusal.Closed(reason), leader));
    }
  }

  /// Hands over the completed calls, and keeps them if the receiver throws. They first stop
  /// counting against the in-flight limits, so that their callbacks can submit without being
  /// refused.
  void drainCompleted(Consumer<List<PendingCall>> receiver) {
    if (completedCalls > 0) {
      budget.release(completedCalls, completedBytes);
      completedCalls = 0;
      completedBytes = 0;
    }
    receiver.accept(completed);
    completed.clear();
  }
}
