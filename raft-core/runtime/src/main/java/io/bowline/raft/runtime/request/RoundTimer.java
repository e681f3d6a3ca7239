package io.bowline.raft.runtime.request;

/// Times a leader's rounds of one kind, and estimates how long they wait in queues.
///
/// When the CPUs cannot keep up, the usual round takes several times as long as the fastest recent
/// one. Distance slows all rounds alike, so it does not look like a queue.
///
/// Owned by the Raft stage. Not thread-safe.
final class RoundTimer {
  /// If even the fastest round takes longer, the cause is distance, which batching cannot cure.
  static final long MAX_FASTEST_ROUND_NANOS = 20_000_000;

  /// Rounds count as queueing once they take this many times as long as the fastest recent one.
  private static final int QUEUEING_FACTOR = 2;

  /// The fastest round is forgotten after one to two such periods, because distances change.
  private static final long FASTEST_ROUND_PERIOD_NANOS = 2_000_000_000L;

  /// The most that waiting may cost a bystander. A disk's jitter can pass for a queue, and a read
  /// beside writes waits with them, although its own round is short.
  private static final long MAX_LINGER_NANOS = 1_000_000;

  /// The number of rounds that the moving average covers.
  static final int RECENT_ROUNDS = 8;

  /// Identifies the round that is being timed, or is 0. Under pipelining this is not the newest
  /// round, because that one is replaced before it ends.
  private long timedRound;

  private long timedSinceNanos;
  private boolean hasFastRound;

  /// The moving average of the timed rounds, or 0 before the first.
  private long usualNanos;

  /// The fastest round of the current period and the one before it.
  private long fastestNanos;

  private long periodFastestNanos;
  private long periodStartNanos;

  /// Starts timing a round, unless an earlier one is still being timed.
  void start(long round, long now) {
    if (timedRound == 0) {
      timedRound = round;
      timedSinceNanos = now;
    }
  }

  long timedRound() {
    return timedRound;
  }

  /// Records that the timed round has ended.
  void finish(long now) {
    long nanos = now - timedSinceNanos;
    timedRound = 0;
    hasFastRound |= nanos <= MAX_FASTEST_ROUND_NANOS;
    boolean isFirst = usualNanos == 0;
    if (isFirst || now - periodStartNanos >= FASTEST_ROUND_PERIOD_NANOS) {
      fastestNanos = isFirst ? nanos : periodFastestNanos;
      periodFastestNanos = nanos;
      periodStartNanos = now;
    }
    periodFastestNanos = Math.min(periodFastestNanos, nanos);
    fastestNanos = Math.min(fastestNanos, nanos);
    long usual = Math.max(usualNanos, fastestNanos);
    // The cap keeps one stall from looking like a queue.
    usualNanos = usual + (Math.min(nanos, RECENT_ROUNDS * usual) - usual) / RECENT_ROUNDS;
  }

  boolean hasFastRound() {
    return hasFastRound;
  }

  /// Returns the time that the usual round spends in queues, or 0.
  long queueingNanos() {
    return hasFastRound ? Math.max(0, usualNanos - QUEUEING_FACTOR * fastestNanos) : 0;
  }

  /// Returns how long calls may wait for others to share their round. It is 0 unless rounds queue,
  /// and adds at most two rounds or a millisecond to a call's latency.
  long maxLingerNanos() {
    return Math.min(Math.min(8 * queueingNanos(), 2 * usualNanos), MAX_LINGER_NANOS);
  }

  /// Forgets all rounds.
  void reset() {
    timedRound = 0;
    hasFastRound = false;
    usualNanos = 0;
  }
}
