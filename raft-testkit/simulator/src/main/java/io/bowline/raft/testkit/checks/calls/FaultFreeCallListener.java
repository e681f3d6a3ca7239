package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Outcome;
import org.jspecify.annotations.Nullable;

/// Observes the start and outcome of each client call made during a fault-free phase, an interval
/// of a simulation in which no faults are injected.
public interface FaultFreeCallListener {
  /// The kinds of calls.
  enum Kind {
    WRITE,
    LARGE_WRITE,
    READ,
    /// A read in a mode that needs no leader.
    READ_NEARBY,
    OPENING,
    WRITE_IN_SESSION,
    REPEATED
  }

  /// The kinds of callers.
  enum Caller {
    CLIENT,
    NODE,
    CALLBACK
  }

  /// A call that started during a fault-free phase.
  interface TrackedCall {
    void classify(Kind kind, Caller caller);

    /// Records that the request was sent, after all requests already in flight.
    void sent();

    /// Records the call's outcome.
    void ended(Outcome<?> outcome);

    /// Stops tracking the call because its caller no longer waits for it.
    void dropped();
  }

  /// Starts tracking a call. Returns `null` outside a fault-free phase.
  @Nullable TrackedCall onCallStarted(Kind kind, int slot);

  /// Reports the outcome of a call, whether or not it started in a fault-free phase.
  void ended(int slot, boolean query, long askedAt, Outcome<?> outcome);
}
