package io.bowline.raft.client;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The commands and queries of one conversation that have no outcome, and how they end without an
 * answer.
 */
final class PendingCallTracker {
  private final long timeoutNanos;
  private final InFlightLimiter budget;

  /** In the order of their deadlines. */
  private final CallDeadlineQueue calls = new CallDeadlineQueue();

  private List<PendingCall> ended = new ArrayList<>();
  private long endedBytes;

  PendingCallTracker(long timeoutNanos, InFlightLimiter budget) {
    this.timeoutNanos = timeoutNanos;
    this.budget = budget;
  }

  void add(PendingCall call) {
    calls.add(call);
  }

  /** The one whose deadline is next. */
  @Nullable PendingCall first() {
    return calls.first();
  }

  boolean isEmpty() {
    return calls.isEmpty();
  }

  void end(PendingCall call, Outcome<Payload> outcome) {
    call.outcome = outcome;
    calls.remove(call);
    ClientSession numbered = call.session;
    if (numbered != null) {
      numbered.ended(call);
    }
    endedBytes += call.payload.length();
    ended.add(call);
  }

  /** A refusal speaks for the whole call only if no earlier attempt may have had an effect. */
  void refuse(PendingCall call, Refusal refusal, @Nullable NodeId leader) {
    end(
        call,
        call.mayHaveBeenApplied()
            ? new Outcome.Unknown<>("an earlier attempt was not answered; then " + refusal)
            : new Outcome.NotCommitted<>(refusal, leader));
  }

  void refuseAll(Refusal refusal) {
    for (PendingCall call = calls.first(); call != null; call = calls.first()) {
      refuse(call, refusal, null);
    }
  }

  /**
   * Ends those whose deadline has passed.
   *
   * @param trouble what went wrong last
   * @param turnedAway which group was found instead: that says more than that time ran out
   */
  void endOverdue(long now, Object trouble, @Nullable Refusal turnedAway, @Nullable NodeId leader) {
    for (PendingCall first = calls.first();
        first != null && first.deadlineNanos - now <= 0;
        first = calls.first()) {
      String detail = "no answer within " + timeoutNanos / 1_000_000 + " ms; " + trouble;
      Refusal known = first.notYet == null ? turnedAway : first.notYet;
      end(
          first,
          first.mayHaveBeenApplied()
              ? new Outcome.Unknown<>(detail)
              : new Outcome.NotCommitted<>(
                  known == null ? new Refusal.TimedOut(detail) : known, leader));
    }
  }

  /** The client is closed. */
  void giveUpAll(String because, @Nullable NodeId leader) {
    for (PendingCall call = calls.first(); call != null; call = calls.first()) {
      end(
          call,
          call.mayHaveBeenApplied()
              ? new Outcome.Unknown<>(because)
              : new Outcome.NotCommitted<>(new Refusal.Closed(because), leader));
    }
  }

  /** Their room is free from now on: before any of their callers is told. */
  List<PendingCall> takeEnded() {
    if (ended.isEmpty()) {
      return List.of();
    }
    List<PendingCall> taken = ended;
    ended = new ArrayList<>();
    budget.give(taken.size(), endedBytes);
    endedBytes = 0;
    return taken;
  }
}
