package io.bowline.raft.runtime.request;

import java.util.concurrent.atomic.AtomicInteger;

/// Decides when a leader holds new proposals back until its previous batch has committed.
///
/// A round of replication costs about the same for one small command as for dozens. A single busy
/// group forms large batches by itself, but load that is spread over many groups reaches each of
/// them one proposal at a time. While several groups of a host are replicating, each therefore
/// keeps one batch in flight and collects the next. A proposal never waits if its own group has
/// nothing in flight.
///
/// Many callers of a single group can also cause more small rounds than the CPUs can handle. The
/// leader then spaces its rounds by the time that they spend in queues.
///
/// Owned by the Raft stage. Only the count of replicating groups is shared.
public final class ProposalBatcher {
  /// With fewer groups replicating on the host, proposals are pipelined without delay.
  static final int MIN_REPLICATING_GROUPS = 4;

  /// A batch with this many proposals or bytes is worth a round of its own.
  static final int FULL_BATCH_PROPOSALS = 64;

  static final long FULL_BATCH_BYTES = 64 << 10;

  /// Proposals do not wait for a round that is older than this. No timer is needed, because a
  /// leader with uncommitted entries runs its loop for every heartbeat.
  static final long MAX_ROUND_AGE_NANOS = 100_000_000;

  /// A request with this many proposals shows that the callers batch by themselves.
  private static final int LARGE_REQUEST_PROPOSALS = 8;

  private final AtomicInteger replicatingGroups;

  /// Identifies a round by its batch's last index.
  private final RoundTimer rounds = new RoundTimer();

  /// The last index of the newest batch, or 0 once it has committed or the role has changed.
  private long inFlightIndex;

  private long appendedNanos;

  /// For how many more rounds a large request turns spacing off, which would only delay it.
  private int unspacedRounds;

  /// Creates a batcher. All groups of a host must pass the same counter.
  public ProposalBatcher(AtomicInteger replicatingGroups) {
    this.replicatingGroups = replicatingGroups;
  }

  void onRequest(int proposals) {
    if (proposals >= LARGE_REQUEST_PROPOSALS) {
      unspacedRounds = RoundTimer.RECENT_ROUNDS;
    }
  }

  void onAppended(long lastIndex, long now) {
    if (inFlightIndex == 0) {
      replicatingGroups.incrementAndGet();
    }
    inFlightIndex = lastIndex;
    appendedNanos = now;
    rounds.start(lastIndex, now);
  }

  /// Ends the rounds that the commit index covers.
  void advance(long commitIndex, long now) {
    if (rounds.timedRound() != 0 && commitIndex >= rounds.timedRound()) {
      rounds.finish(now);
      unspacedRounds = Math.max(0, unspacedRounds - 1);
    }
    if (commitIndex >= inFlightIndex) {
      endRound();
    }
  }

  /// Returns whether waiting proposals of this number and total size should keep waiting.
  boolean shouldHold(int proposals, long bytes, long now) {
    return inFlightIndex != 0
        && rounds.hasFastRound()
        && proposals < FULL_BATCH_PROPOSALS
        && bytes < FULL_BATCH_BYTES
        && now - appendedNanos < MAX_ROUND_AGE_NANOS
        && (replicatingGroups.get() >= MIN_REPLICATING_GROUPS || isTooSoon(now));
  }

  private boolean isTooSoon(long now) {
    return unspacedRounds == 0 && now - appendedNanos < rounds.queueingNanos();
  }

  long maxLingerNanos() {
    return rounds.maxLingerNanos();
  }

  /// Forgets all rounds, when the node changes its role or stops.
  void reset() {
    endRound();
    rounds.reset();
  }

  private void endRound() {
    if (inFlightIndex != 0) {
      inFlightIndex = 0;
      replicatingGroups.decrementAndGet();
    }
  }
}
