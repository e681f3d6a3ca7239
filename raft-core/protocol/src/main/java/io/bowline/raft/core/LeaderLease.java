package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;

/// The leader's side of a read lease. A voter that grants a lease supports no election for its
/// duration, so the leader can serve reads locally while a quorum of grants lasts (protocol.md rule
/// 31). This class also tracks which voters have released their grants for a leadership transfer
/// (protocol.md rule 32). See [LeaseGrant] for the voter's side.
final class LeaderLease {

  /// The leader treats each voter's lease grant as one tenth shorter than stated, because the
  /// voter's clock may run faster than its own.
  private static final int CLOCK_DRIFT_DIVISOR = 10;

  private final CoreState state;
  private final Set<Peer> released = new LinkedHashSet<>();

  /// The log index of the membership for which the voters' lease grants were collected. The grants
  /// stop counting when the membership changes.
  private long membershipIndex = -1;

  private long firstRound;

  /// When each member's promise not to vote expires, indexed by the member's position in the
  /// membership.
  private long[] grantedUntil = new long[0];

  private long expiresAt = Long.MIN_VALUE;
  private boolean wasRequested;
  private boolean isStopped;

  LeaderLease(CoreState state) {
    this.state = state;
  }

  private long bound() {
    return state.members.effective().settings().leaseBoundNanos();
  }

  /// Returns the lease duration. It is capped at the election timeout so that it does not delay
  /// failover.
  private long durationNanos() {
    return isStopped ? 0 : Math.min(bound(), state.config.electionTimeoutNanos());
  }

  /// Returns the lease duration to request in a new heartbeat round, or 0 for none.
  long onRoundStarted(long round) {
    if (durationNanos() > 0 && membershipIndex != state.members.effectiveIndex()) {
      membershipIndex = state.members.effectiveIndex();
      firstRound = round;
      expiresAt = Long.MIN_VALUE;
      grantedUntil = new long[state.members.effective().members().size()];
      Arrays.fill(grantedUntil, Long.MIN_VALUE);
      wasRequested = true;
    }
    return durationNanos();
  }

  /// Records a voter's grant. The leader counts it from the heartbeat's send time, which precedes
  /// the voter's own start time, so the grant always expires first on the leader.
  void onGrant(Peer voter, Message.HeartbeatReply reply, long sentAt) {
    if (reply.promisedNanos() == 0 || !grantsApply() || reply.round() < firstRound) {
      return;
    }
    long granted = Math.min(reply.promisedNanos(), durationNanos());
    int slot = state.members.slot(voter);
    grantedUntil[slot] =
        Math.max(grantedUntil[slot], sentAt + granted - granted / CLOCK_DRIFT_DIVISOR);
    int own = state.members.slot(state.selfPeer());
    if (own < grantedUntil.length) {
      // The leader counts toward its own lease quorum without a time limit, because it always
      // steps down before it votes for another node.
      grantedUntil[own] = Long.MAX_VALUE;
    }
    expiresAt = Quorum.quorumValue(state.members.effective(), grantedUntil);
  }

  private boolean grantsApply() {
    return !isStopped && membershipIndex == state.members.effectiveIndex();
  }

  /// Returns whether the lease is valid, in which case no other leader can have been elected.
  boolean isValid() {
    return grantsApply() && state.now() < expiresAt;
  }

  // ---- release

  /// Returns whether any voter may be withholding its vote because of a lease. A restarted voter
  /// does so as a precaution, even if this leader never requested a lease.
  private boolean grantsMayExist() {
    return wasRequested || bound() > 0;
  }

  /// Gives up the lease for the rest of the term. Tells the voters that they may vote again,
  /// skipping those that have already acknowledged this.
  void release() {
    isStopped = true;
    if (!grantsMayExist()) {
      return;
    }
    for (Member member : state.members.effective().members()) {
      Peer voter = member.peer();
      if (voter != null && member.role().votes() && !hasReleased(voter)) {
        state.sendAfterTermAndVote(voter, new Message.Release(state.self(), state.term()));
      }
    }
  }

  void onReleased(Peer voter) {
    released.add(voter);
  }

  private boolean hasReleased(Peer voter) {
    return released.contains(voter) || voter.equals(state.selfPeer());
  }

  /// Returns whether the successor and a quorum are no longer bound by a lease to withhold their
  /// votes, so that an election can succeed.
  boolean allowsElectionOf(Peer successor) {
    return !grantsMayExist()
        || (hasReleased(successor)
            && Quorum.isReached(state.members.effective(), this::hasReleased));
  }
}
