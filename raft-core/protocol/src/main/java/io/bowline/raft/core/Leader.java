package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.Message;
import java.util.List;

/// The leader role (Raft paper, Figure 2). It accepts proposals and reads, sends heartbeats and
/// advances the commit index. [Replicator] handles the individual followers.
///
/// Each election victory creates a new instance, and stepping down discards it, so no state needs
/// resetting. State that must outlive the role belongs in [CoreState].
final class Leader implements Role {
  /// The number of recent heartbeat rounds whose exact send times are kept.
  private static final int ROUNDS_KEPT = 256;

  final LeadershipTransferDriver transfers;
  final AppliedIndexWatches watches;
  final ServingMonitor serving;

  private final CoreState state;
  private final Replicator replicator;
  private final ReadQueue reads;
  private final LeaderLease lease;
  private final Quiescence quiescence;
  private final MembershipChangeDriver changes;

  private final long electedAt;
  private final long timeAtElection;
  private final long termStartIndex;

  private final long[] roundSentAt = new long[ROUNDS_KEPT];

  /// Send times of older rounds. Reads can start thousands of rounds before a distant member
  /// replies.
  private final CounterHistory roundHistory;

  private long round;
  private long nextHeartbeatAt;

  /// When the leader last checked for timed-out membership changes, timed-out waits for an applied
  /// index, and reasons to transfer leadership.
  private long lastPeriodicCheckAt;

  /// Proposed batches that are not yet committed.
  private final UnackedBatches uncommitted = new UnackedBatches();

  Leader(CoreState state) {
    this.state = state;
    this.replicator = new Replicator(state);
    this.termStartIndex = state.log.lastIndex() + 1;
    this.serving = new ServingMonitor(state, replicator, termStartIndex);
    this.roundHistory = new CounterHistory(state.config.electionTimeoutNanos() / 32);
    this.reads = new ReadQueue(state);
    this.lease = new LeaderLease(state);
    this.quiescence = new Quiescence(state, replicator, serving);
    this.transfers = new LeadershipTransferDriver(state, replicator, serving, lease);
    this.watches = new AppliedIndexWatches(state, replicator);
    this.electedAt = state.now();
    this.lastPeriodicCheckAt = state.now();
    this.timeAtElection =
        Math.min(EntryId.MAX_NUMBER, state.replicatedTime() + state.clock.idleNanos());
    this.changes = new MembershipChangeDriver(state, replicator, serving, termStartIndex);
  }

  /// Appends a no-op, because entries of earlier terms commit only with one of the current term
  /// (§8).
  @Override
  public Role begin() {
    state.appendNoOp(replicatedTime());
    broadcastHeartbeat();
    replicator.sendToAll();
    return this;
  }

  @Override
  public NodeRole name() {
    return NodeRole.LEADER;
  }

  @Override
  public NodeId leader() {
    return state.self();
  }

  /// Returns the timestamp for a new entry: the time at which this leader started, plus the
  /// monotonic time elapsed since. Timestamps thus never decrease along the log, even if the nodes'
  /// clocks disagree (protocol.md rule 13).
  private long replicatedTime() {
    return replicatedTimeAt(state.now());
  }

  long replicatedTimeAt(long nowNanos) {
    return Math.min(EntryId.MAX_NUMBER, timeAtElection + nowNanos - electedAt);
  }

  /// Appends a no-op if the last entry is older than an election timeout. The idle time is then in
  /// the log, where a restart cannot lose it (protocol.md rule 13). Waiting for the previous entry
  /// to commit keeps the log from growing without a quorum.
  void recordTime() {
    if (replicatedTime() - state.replicatedTime() > state.config.electionTimeoutNanos()
        && state.commitIndex() == state.log.lastIndex()
        && state.disk.hasSpace()
        && state.members.selfIsVoter()
        && !state.transfer.isInProgress()) {
      state.appendNoOp(replicatedTime());
      replicator.sendToAll();
    }
  }

  // ---- proposals

  void propose(Input.Propose proposal) {
    long allowed = state.config.maxUncommittedBytes();
    long bytes = proposal.bytes() + (long) proposal.count() * Frame.HEADER_BYTES;
    if (!state.members.selfIsVoter() || state.transfer.isInProgress()) {
      // A departing leader stops appending so that its successor can get the entire log.
      state.refuse(proposal.ticket(), new Refusal.NotLeader());
    } else if (!state.disk.hasSpace()) {
      state.refuse(
          proposal.ticket(), new Refusal.DiskFull("no disk space for the log or the database"));
    } else if (uncommitted.bytes() > 0 && uncommitted.bytes() + bytes > allowed) {
      state.refuse(
          proposal.ticket(),
          new Refusal.Overloaded("maxUncommittedBytes", allowed, uncommitted.bytes()));
    } else {
      state.appendProposed(proposal.count(), replicatedTime());
      uncommitted.add(state.log.lastIndex(), bytes);
      replicator.sendToAll();
    }
  }

  /// Appends a no-op if the state machine is overloaded with nothing to apply, as by queries. The
  /// applied indexes then show whether another voter can do better.
  void onStateMachineOverloaded() {
    if (state.applied() == state.log.lastIndex()
        && state.disk.hasSpace()
        && !state.transfer.isInProgress()
        && !state.members.selfIsOnlyVoter()) {
      state.appendNoOp(replicatedTime());
      replicator.sendToAll();
    }
  }

  // ---- membership

  void changeMembership(Input.ChangeMembers change) {
    changes.request(change, round);
    advanceMembershipChange();
  }

  @Override
  public void cancelChange() {
    changes.cancel();
  }

  @Override
  public void onReplicaChanged() {
    advanceMembershipChange();
    transfers.advance();
  }

  private void advanceMembershipChange() {
    if (!state.transfer.isInProgress() && changes.advance(replicatedTime())) {
      replicator.sendToAll();
      if (!state.members.selfIsVoter()) {
        // This leader is about to stop being a voter. Give up its read lease now, because the
        // other voters cannot elect a successor while the lease lasts.
        lease.release();
      }
    }
  }

  /// Steps down once a membership in which this node does not vote has committed. The best voter is
  /// asked to campaign at once, which saves an election timeout (protocol.md rule 26).
  private Role stepDownIfNotVoter() {
    if (!changes.leaderMustStepDown()) {
      return this;
    }
    Peer successor = transfers.immediateSuccessor();
    if (successor != null) {
      state.sendAfterTermAndVote(successor, new Message.TimeoutNow(state.self(), state.term()));
    }
    return new Follower(state, null);
  }

  // ---- replication

  @Override
  public Role receive(Message message, Peer sender) {
    FollowerProgress peer = replicator.peer(sender);
    if (peer == null) { // only members count toward a quorum (identity.md rule 13)
      return this;
    }
    if (message instanceof Message.AppendReply reply) {
      replicator.onAppendReply(peer, reply);
      // Commit before sending, so that the next batch carries the new commit index.
      advanceCommit();
      replicator.sendTo(peer);
      transfers.advance();
      return stepDownIfNotVoter();
    } else if (message instanceof Message.HeartbeatReply reply) {
      onHeartbeatReply(peer, reply);
    } else if (message instanceof Message.ReadIndex request && canServeReads()) {
      onReadIndex(request, sender);
    } else if (message instanceof Message.QuiesceReply reply) {
      quiescence.onOfferAccepted(sender, reply);
    } else if (message instanceof Message.ReleaseReply) {
      lease.onReleased(sender);
      transfers.advance();
    } else if (message instanceof Message.SnapshotReply reply) {
      replicator.onSnapshotReply(peer, reply);
      replicator.sendTo(peer);
    } else if (message instanceof Message.StateLostReply reply) {
      replicator.onStateLost(peer, reply);
      replicator.sendTo(peer);
    }
    return this;
  }

  @Override
  public Role onDurable() {
    advanceCommit();
    return stepDownIfNotVoter();
  }

  @Override
  public Role onDiskSpace(boolean available) {
    if (available) {
      serving.onSpaceAvailable();
    }
    return this;
  }

  @Override
  public void onSent(Input.Sent sent) {
    FollowerProgress peer = replicator.peer(sent.to());
    if (peer != null && peer.streamId() == sent.replication()) {
      replicator.onSent(peer, sent);
    }
  }

  @Override
  public void onChunkSent(Input.ChunkSent part) {
    FollowerProgress peer = replicator.peer(part.to());
    if (peer != null && peer.streamId() == part.replication()) {
      replicator.onChunkSent(peer, part);
    }
  }

  /// Drops optional snapshots first, because they are no reason to step down.
  void onPeerSnapshotFailed() {
    replicator.onPeerSnapshotFailed();
    transfers.onPeerSnapshotFailed();
  }

  @Override
  public void onSendFailed(Input.SendFailed failed) {
    FollowerProgress peer = replicator.peer(failed.to());
    if (peer != null && peer.streamId() == failed.replication()) {
      peer.onSendFailed(state.now() + state.config.heartbeatNanos());
    }
  }

  @Override
  public void onConnected(Peer connected) {
    FollowerProgress peer = replicator.peer(connected);
    if (peer != null) {
      peer.startStream(state.replicationIds.next(), state.log.lastIndex() + 1, state.now());
      recordTime(); // the peer may have restarted, and forgotten how long the group has been idle
      replicator.sendTo(peer);
      if (state.config.hasLongHeartbeatInterval()) {
        broadcastHeartbeat();
      }
    }
  }

  /// Commits the highest index that is durable on a quorum, provided that its entry is from this
  /// term. Earlier entries commit with it (§5.3, §5.4.2).
  ///
  /// Counting replicas of an older entry is unsafe (Figure 8). An entry of term 2 may be on three
  /// of five nodes, yet a node whose last entry has term 3 can still win an election and overwrite
  /// it.
  private void advanceCommit() {
    long quorumIndex = replicator.quorumMatchIndex();
    if (!state.disk.hasSpace()) {
      // Reads wait until the commit index is applied, and a full leader applies only entries that
      // it has stored (durability O5).
      quorumIndex = Math.min(quorumIndex, state.disk.durableIndex());
    }
    if (quorumIndex > state.commitIndex() && quorumIndex >= termStartIndex) {
      boolean waited = changes.waitsForCommit();
      state.commitAsLeader(quorumIndex);
      uncommitted.acknowledgeUpTo(quorumIndex);
      if (quorumIndex == state.log.lastIndex()) { // otherwise a later commit follows soon
        reads.announceCommit();
      }
      if (waited) {
        advanceMembershipChange();
      }
    }
  }

  // ---- heartbeats, check-quorum, reads

  /// Starts a heartbeat round. Round numbers are never reused, so an old reply cannot confirm a new
  /// read.
  private void broadcastHeartbeat() {
    round++;
    roundSentAt[(int) (round % ROUNDS_KEPT)] = state.now();
    roundHistory.record(round, state.now());
    nextHeartbeatAt = quiescence.nextHeartbeatAt();
    reads.onRoundStarted(round);
    replicator.resetSilentConnections();
    replicator.sendHeartbeats(round, lease.onRoundStarted(round));
    reads.onRoundConfirmed(replicator.quorumRound()); // a sole voter confirms immediately
  }

  private void onHeartbeatReply(FollowerProgress peer, Message.HeartbeatReply reply) {
    boolean isRecent = reply.round() > Math.max(0, round - ROUNDS_KEPT);
    // The time of an older round errs on the early side, so it never overstates the last contact.
    long sentAt =
        isRecent
            ? roundSentAt[(int) (reply.round() % ROUNDS_KEPT)]
            : roundHistory.lastTimeAtMost(reply.round());
    if (reply.round() <= round && sentAt != CounterHistory.UNKNOWN) {
      peer.onHeartbeatReply(reply.round(), reply.replication(), sentAt, state.now());
      // An overtaken reply is out of date, and in a quiescent group no later one would correct it.
      if (reply.round() >= peer.round()) {
        peer.updateCondition(reply.applied(), reply.full());
        peer.setDeclinesLeadership(reply.declinesLeadership());
      }
      if (isRecent || roundHistory.hasSample(reply.round())) {
        peer.window().onRoundTrip(sentAt, state.now(), peer.isIdleSince(sentAt), state.config);
      }
      if (isRecent) {
        lease.onGrant(peer.peer(), reply, sentAt);
      }
      watches.completeSatisfied();
      reads.onRoundConfirmed(replicator.quorumRound());
      confirmPendingReads();
    }
    replicator.onFollowerAlive(peer);
    advanceMembershipChange();
    // The periodic checks normally run on the heartbeat timer. Each heartbeat sent to confirm a
    // read postpones that timer, so under steady reads they must run here instead.
    if (state.now() - lastPeriodicCheckAt > state.config.heartbeatNanos()) {
      runPeriodicChecks();
    }
  }

  private void runPeriodicChecks() {
    lastPeriodicCheckAt = state.now();
    serving.sample();
    serving.maybeProbeForSpace(replicatedTime());
    replicator.reportSlowEntries();
    changes.checkDeadlines();
    watches.checkDeadlines();
    transfers.advance();
    transfers.maybeStartTransfer(changes.isIdle());
  }

  /// Queues reads until a heartbeat round confirms leadership. They are refused until this leader
  /// has committed an entry of its own term (thesis §6.4).
  ///
  /// Before that, its commit index may be stale. If the old leader acknowledged entry 9 and
  /// crashed, the new leader has that entry but may only know commit index 7. A read at 7 would
  /// miss the write.
  void read(Input.Read read) {
    if (!canServeReads()) {
      state.refuse(read.ticket(), new Refusal.NotLeader());
      return;
    }
    reads.add(read);
    confirmPendingReads();
  }

  /// Handles a follower's request for the commit index at which it may serve its waiting reads. The
  /// leader must first confirm that a quorum still follows it. The request itself shows that this
  /// follower did so after the reads arrived. If the leader and this follower form a quorum, no
  /// heartbeat round is therefore needed (protocol.md rule 33).
  private void onReadIndex(Message.ReadIndex request, Peer sender) {
    Peer self = state.selfPeer();
    if (Quorum.isReached(
        state.members.effective(), voter -> voter.equals(sender) || voter.equals(self))) {
      reads.sendReadIndexReply(sender, request.question(), state.commitIndex());
    } else {
      reads.add(sender, request);
      confirmPendingReads();
    }
  }

  boolean canServeReads() {
    return state.commitIndex() >= termStartIndex;
  }

  /// Serves reads immediately under a valid lease. Otherwise they wait for a heartbeat round, which
  /// also renews the lease (protocol.md rule 31).
  void read(Input.LeaseRead read) {
    if (canServeReads() && lease.isValid()) {
      state.readsReady(read.ticket(), state.commitIndex());
    } else {
      read(new Input.Read(read.ticket(), read.count()));
    }
  }

  private void confirmPendingReads() {
    if (state.members.selfIsOnlyVoter()) {
      reads.releaseAll();
    } else if (reads.needsRound()) {
      broadcastHeartbeat();
    }
  }

  @Override
  public boolean hasLiveLeader() {
    return state.now() < quorumDeadline();
  }

  /// Returns when this leader must step down unless it hears from a quorum again. Winning the
  /// election counts as hearing from one.
  private long quorumDeadline() {
    long contact = replicator.quorumContact();
    return contact == Long.MAX_VALUE
        ? NEVER
        : Math.max(contact, electedAt) + state.config.electionTimeoutNanos();
  }

  @Override
  public long wakeAtNanos() {
    if (quiescence.isQuiescent()) {
      return NEVER;
    }
    long nextSendAt = Math.min(nextHeartbeatAt, replicator.wakeAtNanos());
    return state.config.checkQuorum() ? Math.min(nextSendAt, quorumDeadline()) : nextSendAt;
  }

  @Override
  public Role onTimer() {
    if (quiescence.isQuiescent()) {
      return this;
    } else if (mustStepDown() || state.replicationIds.isExhausted()) {
      return new Follower(state, null);
    } else if (serving.cannotReplicate()
        && serving.othersMightServe()
        && !serving.commitAwaitsSnapshot()) {
      // A transfer is impossible, because no successor can get the entire log. This node has the
      // longest log and would win again, so it lets the others campaign first.
      state.backoff.deferToOtherVoters();
      state.willingness.onFailedAsLeader();
      return new Follower(state, null);
    }
    if (state.now() < nextHeartbeatAt) {
      replicator.sendToAll(); // a paced batch may be due
    } else if (quiescence.tryOffer(
        round,
        changes.isIdle()
            && reads.isEmpty()
            && watches.isEmpty()
            && !state.isStateMachineOverloaded())) {
      nextHeartbeatAt =
          // resume heartbeats then, unless all followers agree to quiesce
          state.now() + state.config.electionTimeoutNanos() / 2;
    } else {
      broadcastHeartbeat();
      replicator.sendToAll();
      advanceMembershipChange();
      runPeriodicChecks();
    }
    return this;
  }

  @Override
  public void unquiesce(boolean isCall) {
    nextHeartbeatAt = quiescence.end(isCall) ? state.now() : nextHeartbeatAt;
  }

  @Override
  public void onCoalescedHeartbeat(Input.CoalescedHeartbeat heard) {
    quiescence.onCoalescedHeartbeat(heard);
  }

  /// Returns whether this leader has lost its quorum (thesis §6.2) or cannot write. Its heartbeats
  /// would otherwise prevent the election of a working leader (protocol.md rule 18).
  private boolean mustStepDown() {
    boolean quorumIsGone = state.config.checkQuorum() && state.now() >= quorumDeadline();
    // Writes also stall on a full disk, but the leader can still serve reads then.
    return quorumIsGone
        || (state.disk.hasSpace()
            ? state.disk.isStalled(state.now())
            : state.disk.isFullTooLong(state.now()) && serving.othersMightServe());
  }

  @Override
  public void end() {
    if (transfers.isGivingWayAfterFailure()) {
      state.willingness.onFailedAsLeader();
    }
    state.clock.onLeaderSeen(state.now());
    replicator.reportSlowEntries();
    quiescence.end(false);
    reads.refuseAll();
    watches.refuseAll();
    changes.end();
  }

  List<CoreStatus.Replication> peers() {
    return replicator.status(serving::reportedProblem);
  }
}
