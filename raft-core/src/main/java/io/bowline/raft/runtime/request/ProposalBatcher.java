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

  /** Creates a batcher. All groups of a host must pass the same counter. */
  public ProposalBatcher(AtomicInteger replicatingGroups) {
    this.replicatingGroups = replicatingGroups;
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
      hasFastRound |= now - timedSinceNanos <= MAX_FASTEST_ROUND_NANOS;
      timedIndex = 0;
    }
    if (commitIndex >= inFlightIndex) {
      endRound();
    }
  }

  /** Returns whether waiting proposals of this number and total size should keep waiting. */
  boolean shouldHold(int proposals, long bytes, long now) {
    return inFlightIndex != 0
        && hasFastRound
        && proposals < FULL_BATCH_PROPOSALS
        && bytes < FULL_BATCH_BYTES
        && now - appendedNanos < MAX_ROUND_AGE_NANOS
        && replicatingGroups.get() >= MIN_REPLICATING_GROUPS;
  }

  /** Forgets all rounds, when the node changes its role or stops. */
  void reset() {
    endRound();
    timedIndex = 0;
    hasFastRound = false;
  }

  private void endRound() {
    if (inFlightIndex != 0) {
      inFlightIndex = 0;
      replicatingGroups.decrementAndGet();
    }
  }
}
