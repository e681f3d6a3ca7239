package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.TermRun;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The follower role (Raft paper, Figure 2), which learners also use. A follower accepts entries,
/// snapshots and the commit index from its leader. A voter campaigns after an election timeout
/// without leader contact; a learner only forgets its leader.
///
/// A follower commits only within the log prefix that it has verified against the current leader,
/// because later entries may come from a deposed one.
final class Follower implements Role {
  private final CoreState state;
  private final long electionTimeout;
  private @Nullable Peer leader;
  private long lastLeaderContact;
  private long timerStartedAt;

  /// An upper limit on the election deadline, carried over from the previous term or set at
  /// startup.
  private long deadlineCap = NEVER;

  /// Whether the election timer is suspended because the term or vote is not yet durable.
  private boolean termOrVotePending;

  /// Whether this follower dropped received entries because its disk was full. If so, it notifies
  /// the leader once space is free, so that the leader resends them.
  private boolean droppedEntries;

  /// The time from which this node treats the leader as dead and so answers candidates. Set when
  /// the transport suspects that the leader's process has exited.
  private long leaderPresumedDeadAt = NEVER;

  /// The time at which this node starts an election without waiting for its election timeout. Set
  /// when the transport suspects that the leader's process has exited.
  private long fastFailoverAt = NEVER;

  /// The highest index received in a ReadIndex reply. Such an index is committed.
  private long confirmedReadIndex;

  private boolean isQuiescent;

  Follower(CoreState state, @Nullable Peer leader) {
    this.state = state;
    this.leader = leader;
    this.electionTimeout = state.randomElectionTimeout();
    this.timerStartedAt = state.now();
    this.termOrVotePending = !state.isTermAndVoteDurable();
    this.lastLeaderContact = state.now();
  }

  /// Creates a follower that keeps the previous role's election deadline. Only leader contact or a
  /// granted vote resets the election timer; a higher term alone does not (§5.2).
  ///
  /// This matters when pre-vote is disabled. A node with an outdated log and the shortest timeout
  /// could otherwise campaign forever, never winning but always resetting the other nodes' timers.
  static Follower keepingDeadline(CoreState state, Role before) {
    Follower next = new Follower(state, null);
    next.deadlineCap = before.electionDeadline();
    return next;
  }

  @Override
  public long electionDeadline() {
    return deadline();
  }

  @Override
  public NodeRole name() {
    return NodeRole.FOLLOWER;
  }

  @Override
  public @Nullable NodeId leader() {
    return leader == null ? null : leader.id();
  }

  @Override
  public boolean hasLiveLeader() {
    if (state.now() >= leaderPresumedDeadAt) {
      return false;
    }
    return leader != null && state.now() - lastLeaderContact < state.config.electionTimeoutNanos();
  }

  // ---- messages from the leader

  /// Records a message from the current leader, which resets the election timer.
  void onLeaderContact(Peer from) {
    leader = from;
    deadlineCap = NEVER;
    leaderPresumedDeadAt = NEVER;
    fastFailoverAt = NEVER;
    lastLeaderContact = state.now();
    timerStartedAt = state.now();
    // If the last entry is from an earlier term, the time since then includes a period without a
    // leader, which must not count (protocol.md rule 13).
    if (state.log.last().term() == state.term()) {
      state.clock.onLeaderSeen(state.now());
    }
    state.notifyRole(name(), leader());
  }

  /// Handles AppendEntries (Figure 2, receiver rules 2 to 5). The leader uses a higher stream ID
  /// after each reconnection, and messages with an outdated ID are ignored (protocol.md rule 6).
  void onAppendEntries(Message.AppendEntries message, Peer sender) {
    if (message.replication() < state.termState().verifiedStreamId()) {
      return;
    }
    if (!state.log.terms().holds(message.prev())) {
      rejectAppend(message, sender);
      return;
    }
    EntryBatch entries = message.entries();
    if (!entries.isEmpty() && !store(entries)) {
      state.termState().recordVerifiedIndex(message.replication(), message.prev().index());
      droppedEntries = true;
      return;
    }
    // The logs are known to match only up to the end of this message (§5.3). If it ends at 5 with
    // commit index 8, the local entries 6 to 8 may be from an old leader and must not commit.
    long last = message.prev().index() + entries.count();
    state.termState().recordVerifiedIndex(message.replication(), last);
    commitUpTo(message.commit());
    commitUpTo(confirmedReadIndex);
    state.startupCatchUp.onLeaderCommit(message.commit(), /* isCapped= */ false);
    state.sendWhenDurable(sender, reply(message, true, last, List.of()));
  }

  /// Handles a snapshot chunk. The log does not change until the snapshot is complete (§7).
  void onSnapshotChunk(Message.SnapshotChunk chunk, Peer sender) {
    if (chunk.replication() < state.termState().verifiedStreamId()) {
      return;
    }
    if (chunk.last().index() <= state.commitIndex() && !restoresLostState(chunk.last())) {
      acknowledge(chunk.last().index(), chunk.replication(), sender);
    } else if (state.isOutvoted() && !state.hasLostState()) {
      return; // the majority may be wrong, so only an operator may replace this state
    } else if (state
        .isTermAndVoteDurable()) { // the term must reach disk before the snapshot (durability O2)
      state.storeSnapshot(sender, chunk.replication());
    }
  }

  /// Returns whether this node's state is lost or damaged, and could be rebuilt from a snapshot
  /// ending at `last`. That requires no gap between the snapshot and the local log (durability.md
  /// rule P6).
  private boolean restoresLostState(EntryId last) {
    return state.wantsSnapshot() && last.index() >= state.log.terms().before().index();
  }

  /// Handles a complete snapshot. It is installed only if its last entry is neither committed nor
  /// in the local log, so a late snapshot cannot remove acknowledged entries (protocol.md rule 21).
  void onSnapshotReceived(Input.SnapshotReceived in) {
    EntryId last = in.meta().last();
    if (last.index() > state.commitIndex()) {
      if (state.log.terms().holds(last)) {
        state.commitTo(last.index()); // keep the entries after the snapshot (§7)
      } else {
        state.installSnapshot(in.meta());
      }
    }
    state.recoverMembership(in.meta());
    if (in.term() == state.term() && in.replication() >= state.termState().verifiedStreamId()) {
      acknowledge(last.index(), in.replication(), in.from());
    }
  }

  /// Acknowledges that the log matches the leader's up to `index`.
  private void acknowledge(long index, int replication, Peer sender) {
    state.termState().recordVerifiedIndex(replication, index);
    state.sendWhenDurable(
        sender,
        new Message.AppendReply(
            state.self(),
            state.term(),
            replication,
            true,
            index,
            state.log.lastIndex(),
            List.of()));
  }

  private void rejectAppend(Message.AppendEntries message, Peer sender) {
    List<TermRun> runs = state.log.terms().below(message.prev().index() - 1, Message.MAX_RUNS);
    state.sendAfterTermAndVote(sender, reply(message, false, message.prev().index(), runs));
  }

  private Message reply(
      Message.AppendEntries to, boolean matched, long matchIndex, List<TermRun> runs) {
    return new Message.AppendReply(
        state.self(),
        state.term(),
        to.replication(),
        matched,
        matchIndex,
        state.log.lastIndex(),
        runs);
  }

  /// Appends new entries, truncating the log only at a conflict (Figure 2, receiver rules 3 and 4).
  /// Returns false if the disk is full (durability.md rule D-e).
  ///
  /// A delayed message may be a prefix of the log. If entries 4 to 6 are acknowledged and a
  /// duplicate of entry 4 arrives, truncating after it would lose two entries that the leader has
  /// counted.
  private boolean store(EntryBatch entries) {
    List<TermRun> runs = entries.termRuns();
    long first = state.log.terms().firstNew(runs);
    if (first > entries.lastIndex()) {
      return true;
    }
    if (!state.disk.hasSpace()) {
      return false;
    }
    state.appendReceived(entries, runs, first);
    return true;
  }

  /// Replies to the leader once space is free, so that it resends dropped entries (durability.md
  /// rule D-e).
  @Override
  public Role onDiskSpace(boolean available) {
    if (available && droppedEntries && leader != null) {
      droppedEntries = false;
      TermState term = state.termState();
      acknowledge(term.verifiedIndex(), term.verifiedStreamId(), leader);
    }
    return this;
  }

  /// Handles a heartbeat. Its commit index is used only if an AppendEntries message with the same
  /// stream ID has shown that the local log matches the leader's. The leader changes that ID at
  /// each reconnection (protocol.md rule 6).
  void onHeartbeat(Message.Heartbeat beat, Peer sender) {
    if (beat.replication() == state.termState().verifiedStreamId()) {
      commitUpTo(beat.commit());
      state.startupCatchUp.onLeaderCommit(beat.commit(), /* isCapped= */ true);
    }
    state.sendAfterTermAndVote(
        sender,
        new Message.HeartbeatReply(
            state.self(),
            state.term(),
            beat.replication(),
            beat.round(),
            // No leader, of any release, promotes a learner that reports nothing as applied.
            isGroupLevelTooOld() ? 0 : state.applied(),
            !state.disk.hasSpace(),
            state.leaseGrant.grant(beat.leaseNanos()),
            state.willingness.reportInHeartbeatReply()));
    if (state.wantsSnapshot()) {
      requestSnapshot(sender, beat.replication());
    }
  }

  /// Whether the state machine could not apply the group's next command (protocol.md rule 44).
  private boolean isGroupLevelTooOld() {
    return !state.config.canReplayHistory()
        && !state.members.isCommittedMembershipLost()
        && state.members.committed().membership().settings().applicationLevel()
            < state.config.oldestApplicationLevel();
  }

  /// Asks for a snapshot that the local log reaches. A state machine that has dropped old
  /// application levels also needs one from after their end, and none exists before the group has
  /// been raised (protocol.md rule 44).
  private void requestSnapshot(Peer sender, int replication) {
    if (isGroupLevelTooOld()) {
      return;
    }
    long atLeast = state.minSnapshotIndex();
    if (!state.config.canReplayHistory() && !state.members.isCommittedMembershipLost()) {
      atLeast = Math.max(atLeast, state.members.committed().id().index());
    }
    state.sendAfterTermAndVote(
        sender, new Message.StateLostReply(state.self(), state.term(), replication, atLeast));
  }

  /// Commits up to the leader's commit index, but only as far as the local log is known to match
  /// the leader's (Figure 2, rule 5).
  private void commitUpTo(long leaderCommit) {
    long index = Math.min(leaderCommit, state.termState().verifiedIndex());
    if (index > state.commitIndex()) {
      state.commitTo(index);
    }
  }

  /// Commits up to the index of a ReadIndex reply, so that the read need not wait for the next
  /// heartbeat (protocol.md rule 33).
  void onReadIndexConfirmed(long index) {
    confirmedReadIndex = Math.max(confirmedReadIndex, index);
    commitUpTo(confirmedReadIndex);
  }

  /// Handles the leader's notice that it has given up its read lease. This node drops its promise
  /// not to vote, so that a successor can be elected (protocol.md rule 32).
  void onLeaseRelease(Peer sender) {
    state.leaseGrant.release();
    state.sendAfterTermAndVote(sender, new Message.ReleaseReply(state.self(), state.term()));
  }

  /// Campaigns immediately as the target of a leadership transfer, if eligible (thesis §3.10).
  Role onTimeoutNow() {
    // A leader that knows of the drain chooses this replica only as a last resort.
    // An outvoted replica is none, because it would only pass the leadership on.
    if (state.willingness.wasJustDrained() || state.isOutvoted()) {
      return this;
    }
    if (state.leaseGrant.isActive()) {
      return this;
    }
    return state.members.selfIsVoter() && state.members.selfMayCampaign() && mayCampaign()
        ? Candidate.forTransfer(state)
        : this;
  }

  // ---- quiescence

  void onQuiesceOffer(Message.Quiesce offer, Peer sender) {
    isQuiescent = Quiescence.tryAcceptOffer(state, offer, sender);
    if (isQuiescent) {
      // After a snapshot, the offer can be the only message with the leader's commit index.
      state.startupCatchUp.onLeaderCommit(offer.commit(), /* isCapped= */ false);
    }
  }

  @Override
  public void onCoalescedHeartbeat(Input.CoalescedHeartbeat heard) {
    if (isQuiescent) {
      lastLeaderContact = Math.max(lastLeaderContact, heard.atNanos());
      timerStartedAt = Math.max(timerStartedAt, heard.atNanos());
      // The host reads its own clock, which may be ahead of this step's time.
      state.clock.onLeaderSeen(Math.min(heard.atNanos(), state.now()));
    }
  }

  @Override
  public void unquiesce(boolean isCall) {
    if (isQuiescent) {
      isQuiescent = false;
      state.emit(new Effect.Unquiesced());
    }
  }

  @Override
  public void end() {
    unquiesce(false);
  }

  // ---- election timer

  /// Schedules an early election because the transport suspects that the leader's process has
  /// exited (protocol.md rule 30). All followers notice at about the same time. Each stops treating
  /// the leader as live before the first election starts, and they take turns by priority and
  /// membership order to avoid a split vote.
  ///
  /// This requires pre-vote and check-quorum. Without both, one false suspicion could depose a
  /// healthy leader.
  @Override
  public void onLeaderExitHint(Input.LeaderGone hint) {
    CoreConfig config = state.config;
    if (config.preVote()
        && config.checkQuorum()
        && hint.leader().equals(leader())
        && hint.term() == state.term()
        && state
            .termState()
            .tryAcceptExitHint(hint.connection(), state.now(), config.electionTimeoutNanos())) {
      long wait =
          (config.failoverStaggerNanos() + state.randomBelow(config.failoverStaggerNanos())) / 5;
      leaderPresumedDeadAt = state.now() + wait / 2;
      fastFailoverAt =
          Math.max(state.now(), state.leaseGrant.expiresAt())
              + wait
              + state.members.failoverRank(hint.leader()) * config.failoverStaggerNanos();
      if (state.willingness.isLastResort()) {
        // The other voters may get no hint, and then campaign only when their timers expire.
        fastFailoverAt += state.backoff.extraNanos(state.now());
      }
    }
  }

  void expireElectionTimer() {
    deadlineCap = state.now();
  }

  /// Postpones any early election that this node scheduled after the leader's exit, so that the
  /// candidate which just got its pre-vote has time to win.
  @Override
  public void onPreVoteGranted(Peer candidate) {
    fastFailoverAt =
        Math.max(fastFailoverAt, state.now() + 2 * state.config.failoverStaggerNanos());
  }

  /// Restarts the election timer after granting a vote (§5.2).
  void onVoteGranted() {
    fastFailoverAt = NEVER;
    deadlineCap = NEVER;
    timerStartedAt = state.now();
    termOrVotePending = !state.isTermAndVoteDurable();
  }

  /// Starts the election timer once the term and vote are durable. Replies wait for that write, so
  /// starting the timer earlier would count this node's disk delay against its peers.
  @Override
  public Role onDurable() {
    if (termOrVotePending && state.isTermAndVoteDurable()) {
      termOrVotePending = false;
      timerStartedAt = state.now();
    }
    return this;
  }

  @Override
  public long wakeAtNanos() {
    if (isQuiescent) {
      return NEVER;
    }
    if (!state.members.selfMayCampaign()) {
      return leader == null ? NEVER : lastLeaderContact + electionTimeout;
    }
    return termOrVotePending ? NEVER : deadline();
  }

  /// Returns when to start an election. If this node has granted the leader a read lease, it must
  /// wait until the grant expires. A random delay is added in that case, because all voters' grants
  /// expire together and the vote would split.
  private long deadline() {
    long grantExpiresAt = state.leaseGrant.expiresAt();
    long jitter = electionTimeout - state.config.electionTimeoutNanos();
    return Math.min(
        fastFailoverAt,
        timerExpiresAt() >= grantExpiresAt ? timerExpiresAt() : grantExpiresAt + jitter);
  }

  /// Returns when the election timer expires (§5.2). A sole voter need not wait, unless a departing
  /// leader has yet to commit the change that made it the sole voter.
  private long timerExpiresAt() {
    return leader == null && state.members.selfIsOnlyVoter() && mayCampaign()
        ? timerStartedAt
        : Math.min(
            deadlineCap,
            timerStartedAt + electionTimeout + state.backoff.extraNanos(timerStartedAt));
  }

  @Override
  public Role onTimer() {
    if (state.now() < wakeAtNanos()) {
      return this;
    }
    if (!state.members.selfMayCampaign()) {
      return new Follower(state, null);
    }
    if (state.now() >= fastFailoverAt && mayCampaign()) {
      return Candidate.forFastFailover(state);
    }
    return mayCampaign() ? new Candidate(state) : new Follower(state, null);
  }

  /// Returns whether this node could serve as leader, which takes a working disk (durability.md
  /// rule D-e) and intact state (durability.md rule P6).
  private boolean mayCampaign() {
    return !state.hasLostState() && state.disk.hasSpace() && !state.disk.isStalled(state.now());
  }
}
