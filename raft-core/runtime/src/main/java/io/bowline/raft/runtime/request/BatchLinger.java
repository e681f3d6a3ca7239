package io.bowline.raft.runtime.request;

import io.bowline.raft.runtime.exec.DeadlineTimer;

/// Decides when a busy leader waits for more calls before it starts a round.
///
/// A round of replication, or of heartbeats for reads, costs the group as much CPU time as dozens
/// of calls. Callers that each wait for their reply return one by one, and would cause many small
/// rounds. The leader therefore lingers until half of them have called again. They then form two
/// batches that take turns: one is replicated while the other's callers run.
///
/// Lingering pays only if rounds queue, so [RoundTimer#maxLingerNanos] limits it. If too few calls
/// arrive within that limit, the estimate of the callers shrinks until lingering stops.
///
/// Owned by the Raft stage, except for [#missingCalls].
public final class BatchLinger {
  /// Fewer callers gain too little to pay for the delay.
  static final int MIN_CALLERS = 48;

  /// Beside half as many calls, a round costs little.
  static final int MAX_CALLERS = 256;

  private final DeadlineTimer timer;

  /// The most calls that were outstanding at once, less an eighth for each wait that timed out.
  private int callers;

  private long sinceNanos;
  private volatile int missingCalls;

  /// Creates the rule. The timer must make the Raft stage run an iteration.
  public BatchLinger(DeadlineTimer timer) {
    this.timer = timer;
  }

  /// Returns whether the waiting calls should keep waiting. Call it in every iteration.
  ///
  /// @param outstanding the calls that the node has admitted and not answered, waiting or not
  /// @param maxNanos how long the first of the waiting calls may wait
  public boolean shouldWait(int waiting, int outstanding, long maxNanos, long now) {
    callers = Math.min(Math.max(callers, outstanding), MAX_CALLERS);
    if (missingCalls == 0) {
      sinceNanos = now;
    }
    int missing = callers / 2 - waiting;
    if (waiting > 0 && missing > 0 && callers >= MIN_CALLERS) {
      if (now - sinceNanos < maxNanos) {
        missingCalls = missing;
        timer.fireBy(sinceNanos + maxNanos);
        return true;
      }
      callers -= callers / 8;
    }
    missingCalls = 0;
    return false;
  }

  /// Ends the wait, because the node has stopped.
  public void stop() {
    missingCalls = 0;
    timer.cancel();
  }

  /// Returns how many more calls would end the wait, or 0 if no call waits. Thread-safe.
  public int missingCalls() {
    return missingCalls;
  }
}
