package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.internal.LimitNames;
import org.jspecify.annotations.Nullable;

/// Refuses the proposals that would wait for too much of their remaining time. Without it, a full
/// queue can serve every command just too late, for as long as the callers resubmit.
///
/// 1. The limit is off, because a bulk job may correctly use nearly all of its timeout.
/// 2. It starts when many recent proposals have expired after their append. A proposal may then
///    wait for half of its time.
/// 3. A *bystander* has clearly more time than those had. It may wait for nearly all of its time,
///    because their expiry does not show that it will be late.
/// 4. It relaxes gradually, because clients would send their whole backlog into a lifted limit. It
///    ends after one period, unless further expiries start it again.
/// 5. If the expiries return soon after it has relaxed, and without a stall, the period doubles.
///    The callers that it refused resubmit only after their timeout, and the limit must outlast
///    those calls.
/// 6. No client retries the refusal of a *local* proposal, so the limit needs more evidence for
///    those. It applies to them after one has expired that arrived while the limit was active, and
///    not in a stall. A single burst or stall therefore causes no refusal.
///
/// Owned by the Raft stage.
final class QueueTimeLimit {
  private static final long MIN_PERIOD_NANOS = 10_000_000_000L;
  private static final long MAX_PERIOD_NANOS = 80_000_000_000L;

  /// The part of [#expiredShare] that remains after one event, so about 128 events count.
  private static final double DECAY = 1 - 1.0 / 128;

  /// One expiry for every four entries.
  private static final double MAX_EXPIRED_SHARE = 0.2;

  /// The calls of one client reach the leader with slightly different times left.
  private static final double TIME_MARGIN = 1.25;

  /// Below 1, because the wait is an estimate, and a proposal that is just too late is wasted.
  private static final double BYSTANDER_SHARE = 0.95;

  /// For how long an expiry is recent while the limit is off.
  private static final long RECENT_EXPIRY_NANOS = 1_000_000_000L;

  private ProposalWaitEstimator waits = new ProposalWaitEstimator();

  /// The share of expiries among the recent events, which are expiries and applied entries.
  private double expiredShare;

  /// The longest time that a recently expired proposal had left when it arrived.
  private long expiredTimeNanos;

  /// When the proposal that set [#expiredTimeNanos] expired.
  private long expiredAtNanos;

  private boolean isActive;
  private long startedAtNanos;

  /// When the limit last became active. Unlike [#startedAtNanos], expiries do not move it.
  private long activeSinceNanos;

  /// Whether the limit applies to local proposals too. Implies [#isActive].
  private boolean limitsLocalProposals;

  /// How long the limit lasts after its latest start, or 0 if it has never started.
  private long periodNanos;

  /// How many proposals of the current batch have been admitted.
  private int admitted;

  /// Starts a batch. `claimedIndex` is the last index that the apply stage has taken.
  void beginBatch(long claimedIndex, long nowNanos) {
    long entries = waits.advance(claimedIndex, nowNanos);
    if (expiredShare > 0) {
      expiredShare *= StrictMath.pow(DECAY, (double) entries);
    }
    isActive &= nowNanos - startedAtNanos <= periodNanos;
    limitsLocalProposals &= isActive;
    admitted = 0;
  }

  /// Counts the proposal as part of the batch and returns null, or returns its refusal.
  @Nullable Refusal admit(Proposal proposal, long nowNanos) {
    // A proposal that is held back for a batch passes here again, with less time.
    proposal.timeLeftNanos = Math.max(proposal.timeLeftNanos, proposal.deadlineNanos - nowNanos);
    // The leader's own proposals, such as ticks, are few and always exempt.
    if (proposal.replyBuffer != null ? isActive : limitsLocalProposals && proposal.isFromClient()) {
      double share = 0.5 + (double) (nowNanos - startedAtNanos) / periodNanos;
      if (proposal.timeLeftNanos > TIME_MARGIN * expiredTimeNanos) {
        share = Math.max(share, BYSTANDER_SHARE);
      }
      long allowedNanos = (long) ((proposal.deadlineNanos - nowNanos) * share);
      long waitNanos = waits.waitNanos(admitted);
      if (waitNanos > allowedNanos) {
        return new Refusal.Overloaded(
            LimitNames.QUEUE_MILLIS, allowedNanos / 1_000_000, waitNanos / 1_000_000);
      }
    }
    admitted++;
    return null;
  }

  void onAppended(long lastIndex, long nowNanos) {
    waits.onAppended(lastIndex, nowNanos);
  }

  /// Records that the deadline of an appended proposal has passed.
  void onExpired(Proposal late, long nowNanos) {
    // In an overload, the calls that waited in their client arrive with little time, and expire.
    // That client must not become a bystander, so an active limit remembers longer.
    long recentNanos = isActive ? MIN_PERIOD_NANOS : RECENT_EXPIRY_NANOS;
    if (late.timeLeftNanos > expiredTimeNanos || nowNanos - expiredAtNanos > recentNanos) {
      expiredTimeNanos = late.timeLeftNanos;
      expiredAtNanos = nowNanos;
    }
    long arrivedAtNanos = late.deadlineNanos - late.timeLeftNanos;
    if (isActive && late.replyBuffer == null && late.isFromClient()) {
      limitsLocalProposals |= arrivedAtNanos - activeSinceNanos >= 0 && !waits.isStalled(nowNanos);
    }
    expiredShare = 1 - (1 - expiredShare) * DECAY;
    if (expiredShare > MAX_EXPIRED_SHARE) {
      // After half a period, the limit lets proposals use all their time, so expiries from then on
      // are a relapse. In a stall, or a further period after its end, they have a new cause.
      long ageNanos = nowNanos - startedAtNanos;
      if (periodNanos == 0 || ageNanos > 2 * periodNanos) {
        periodNanos = MIN_PERIOD_NANOS;
      } else if (ageNanos > periodNanos / 2) {
        long doubledNanos = Math.min(2 * periodNanos, MAX_PERIOD_NANOS);
        periodNanos = waits.isStalled(nowNanos) ? MIN_PERIOD_NANOS : doubledNanos;
      }
      if (!isActive) {
        activeSinceNanos = nowNanos;
      }
      isActive = true;
      startedAtNanos = nowNanos;
    }
  }

  /// Forgets the backlog, because another leader may overwrite it.
  void onRoleChanged() {
    waits = new ProposalWaitEstimator();
  }
}
