package io.bowline.raft.runtime.request;

/// Predicts how long a queue would delay a new proposal between its append and the state machine.
///
/// It measures *rounds*. A round starts with the entries that are waiting, and ends when the apply
/// stage has taken the last of them. The estimate therefore covers whatever is slowest: a disk, a
/// link or the state machine. [ApplyDelayEstimator] cannot serve here, because it measures only the
/// state machine's own time. This class cannot replace it either, because it knows nothing of
/// reads, and lags by a round.
///
/// A round's length also includes the *latency* of a commit, which does not grow with the number of
/// entries, and which no refusal shortens. The estimator therefore predicts a wait only after a
/// round has taken much longer than the latency.
///
/// Owned by the Raft stage. An instance serves one term.
final class ProposalWaitEstimator {
  /// A small round understates the capacity, so it must not predict a much longer wait.
  private static final int MAX_ROUNDS = 2;

  /// Without a queue, an entry can take two latencies, after one write. The third is a margin.
  private static final int MAX_LATENCIES_WITHOUT_QUEUE = 3;

  /// A term can begin in an overload, in which even the shortest delay includes a queue.
  private static final long MAX_LATENCY_NANOS = 250_000_000;

  private long appendedIndex;
  private long appendedAtNanos;
  private long claimedIndex;
  private long claimedAtNanos;

  /// The current round covers the entries after this index, up to [#roundLastIndex].
  private long roundBaseIndex;

  private long roundLastIndex;
  private long roundLastAppendedAtNanos;
  private long roundStartNanos;

  /// The length of the last round that had entries. An empty queue does not reset it, because
  /// clients that were refused then send their whole backlog at once.
  private long lastRoundNanos;

  private long lastRoundEntries = 1;

  /// The shortest recent delay between an entry's append and the state machine.
  private long latencyNanos = MAX_LATENCY_NANOS;

  private boolean lastRoundHadQueue;

  void onAppended(long lastIndex, long nowNanos) {
    appendedIndex = lastIndex;
    appendedAtNanos = nowNanos;
  }

  /// Records the last index that the apply stage has taken, and returns how far it advanced.
  long advance(long index, long nowNanos) {
    long progress = Math.max(0, index - claimedIndex);
    claimedIndex = index;
    if (progress > 0) {
      claimedAtNanos = nowNanos;
    }
    if (index >= roundLastIndex) {
      if (roundLastIndex > roundBaseIndex) {
        endRound(nowNanos);
      }
      roundBaseIndex = index;
      roundLastIndex = appendedIndex;
      roundLastAppendedAtNanos = appendedAtNanos;
      roundStartNanos = nowNanos;
    }
    return progress;
  }

  private void endRound(long nowNanos) {
    lastRoundNanos = nowNanos - roundStartNanos;
    lastRoundEntries = claimedIndex - roundBaseIndex;
    // A disk or link can become slower for good. Only a lone entry proves that, and it may have met
    // a stall, so it at most doubles the latency.
    long ceilingNanos =
        lastRoundEntries == 1 ? Math.min(2 * latencyNanos, MAX_LATENCY_NANOS) : latencyNanos;
    long delayNanos = nowNanos - roundLastAppendedAtNanos;
    latencyNanos = Math.min(delayNanos, ceilingNanos);
    lastRoundHadQueue = delayNanos > MAX_LATENCIES_WITHOUT_QUEUE * latencyNanos;
  }

  /// Whether the apply stage has taken nothing for longer than the whole last round took.
  boolean isStalled(long nowNanos) {
    return nowNanos - claimedAtNanos > lastRoundNanos;
  }

  /// Returns the wait of a proposal that follows the appended entries and this many others.
  long waitNanos(int others) {
    if (!lastRoundHadQueue) {
      return 0;
    }
    long backlog = Math.max(0, appendedIndex - claimedIndex) + others;
    return (long) (lastRoundNanos * Math.min((double) backlog / lastRoundEntries, MAX_ROUNDS));
  }
}
