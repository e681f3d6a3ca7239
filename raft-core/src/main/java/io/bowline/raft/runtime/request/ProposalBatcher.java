package io.bowline.raft.runtime.request;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Decides when a leader holds new proposals back until its previous batch has committed.
 *
 * <p>A round of replication costs about the same for one small command as for dozens. A single busy
 * group forms large batches by itself, but load that is spread over many groups reaches each of
 * them one proposal at a time. While several groups of a host are replicating, each therefore keeps
 * one batch in flight and collects the next. A proposal never waits if its own group has nothing in
 * flight.
 *
 * <p>Many callers of a single group can also cause more small rounds than the CPUs can handle. The
 * usual round then takes several times as long as the fastest recent one, and the leader spaces its
 * rounds by the excess. Distance slows all rounds alike, so it causes no spacing.
 *
 * <p>Owned by the Raft stage. Only the count of replicating groups is shared.
 */
public final class ProposalBatcher {
  /** With fewer groups replicating on the host, proposals are pipelined without delay. */
  static final int MIN_REPLICATING_GROUPS = 4;

  /** A batch with this many proposals or bytes is worth a round of its own. */
  static final int FULL_BATCH_PROPOSALS = 64;

  static final long FULL_BATCH_BYTES = 64 << 10;

  /** If even the fastest round takes longer, the cause is distance, which batching cannot cure. */
  static final long MAX_FASTEST_ROUND_NANOS = 20_000_000;

  /**
   * Proposals do not wait for a round that is older than this. No timer is needed, because a leader
   * with uncommitted entries runs its loop for every heartbeat.
   */
  static final long MAX_ROUND_AGE_NANOS = 100_000_000;

  /** Rounds count as queueing once they take this many times as long as the fastest recent one. */
  private static final int QUEUEING_FACTOR = 2;

  /** The fastest round is forgotten after one to two such periods, because distances change. */
  private static final long FASTEST_ROUND_PERIOD_NANOS = 2_000_000_000L;

  /** A request with this many proposals shows that the callers batch by themselves. */
  private static final int LARGE_REQUEST_PROPOSALS = 8;

  /** The number of rounds that the moving average and a large request affect. */
  private static final int RECENT_ROUNDS = 8;

  private final AtomicInteger replicatingGroups;

  /** The last index of the newest batch, or 0 once it has committed or the role has changed. */
  private long inFlightIndex;

  private long appendedNanos;

  /**
   * The last index of the batch whose round is being timed, or 0. Under pipelining this is not the
   * newest batch, because that one is replaced before it commits.
   */
  private long timedIndex;

  private long timedSinceNanos;
  private boolean hasFastRound;

  /** The moving average of the timed rounds, or 0 before the first. */
  private long usualRoundNanos;

  /** The fastest round of the current period and the one before it. */
  private long fastestRoundNanos;

  private long periodFastestNanos;
  private long periodStartNanos;

  /** For how many more rounds a large request turns spacing off, which would only delay it. */
  private int unspacedRounds;

  /** Creates a batcher. All groups of a host must pass the same counter. */
  public ProposalBatcher(AtomicInteger replicatingGroups) {
    this.replicatingGroups = replicatingGroups;
  }

  void onRequest(int proposals) {
    if (proposals >= LARGE_REQUEST_PROPOSALS) {
      unspacedRounds = RECENT_ROUNDS;
    }
  }

  void onAppended(long lastIndex, long now) {
    if (inFlightIndex == 0) {
      replicatingGroups.incrementAndGet();
    }
    inFlightIndex = lastIndex;
    appendedNanos = now;
    if (timedIndex == 0) {
      timedIndex = lastIndex;
      timedSinceNanos = now;
    }
  }

  /** Ends the rounds that the commit index covers. */
  void advance(long commitIndex, long now) {
    if (timedIndex != 0 && commitIndex >= timedIndex) {
      recordRound(now - timedSinceNanos, now);
      timedIndex = 0;
    }
    if (commitIndex >= inFlightIndex) {
      endRound();
    }
  }

  private void recordRound(long nanos, long now) {
    hasFastRound |= nanos <= MAX_FASTEST_ROUND_NANOS;
    unspacedRounds = Math.max(0, unspacedRounds - 1);
    boolean isFirst = usualRoundNanos == 0;
    if (isFirst || now - periodStartNanos >= FASTEST_ROUND_PERIOD_NANOS) {
      fastestRoundNanos = isFirst ? nanos : periodFastestNanos;
      periodFastestNanos = nanos;
      periodStartNanos = now;
    }
    periodFastestNanos = Math.min(periodFastestNanos, nanos);
    fastestRoundNanos = Math.min(fastestRoundNanos, nanos);
    long usual = Math.max(usualRoundNanos, fastestRoundNanos);
    // The cap keeps one stall from looking like a queue.
    usualRoundNanos = usual + (Math.min(nanos, RECENT_ROUNDS * usual) - usual) / RECENT_ROUNDS;
  }

  /** Returns whether waiting proposals of this number and total size should keep waiting. */
  boolean shouldHold(int proposals, long bytes, long now) {
    return inFlightIndex != 0
        && hasFastRound
        && proposals < FULL_BATCH_PROPOSALS
        && bytes < FULL_BATCH_BYTES
        && now - appendedNanos < MAX_ROUND_AGE_NANOS
        && (replicatingGroups.get() >= MIN_REPLICATING_GROUPS || isTooSoon(now));
  }

  private boolean isTooSoon(long now) {
    return unspacedRounds == 0
        && now - appendedNanos < usualRoundNanos - QUEUEING_FACTOR * fastestRoundNanos;
  }

  /** Forgets all rounds, when the node changes its role or stops. */
  void reset() {
    endRound();
    timedIndex = 0;
    hasFastRound = false;
    usualRoundNanos = 0;
  }

  private void endRound() {
    if (inFlightIndex != 0) {
      inFlightIndex = 0;
      replicatingGroups.decrementAndGet();
    }
  }
}
