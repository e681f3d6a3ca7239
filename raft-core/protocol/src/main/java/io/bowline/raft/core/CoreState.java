package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.protocol.TermRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The state that all roles share (Raft paper, Figure 2, "State"): term, vote, commit index, log
/// metadata and memberships. It also collects the effects of the current step.
///
/// Roles change this state through the methods here, so each invariant is checked in one place.
/// Unlike a [Role], this object lives as long as the core.
///
/// Owned by the Raft stage. Not thread-safe.
final class CoreState {
  /// A conflict between a leader's log and a locally committed entry. Cleared when that term ends.
  private record Contradiction(String reason, long term) {}

  final CoreConfig config;
  final LogMetadata log;
  final MembershipLog members;
  final LocalWriteState disk;
  final PeerConnectionTracker connections = new PeerConnectionTracker();
  final ReplicationIdGenerator replicationIds = new ReplicationIdGenerator();
  final LeaseGrant leaseGrant = new LeaseGrant(this);
  final LeadershipTransfer transfer = new LeadershipTransfer(this);
  final ElectionBackoff backoff = new ElectionBackoff(this);
  final LeadershipWillingness willingness = new LeadershipWillingness(this);
  final StartupCatchUpTracker startupCatchUp = new StartupCatchUpTracker(this);
  final ReplicatedClock clock = new ReplicatedClock();
  private final Peer self;
  private final RandomGenerator random;

  private long now = Long.MIN_VALUE;
  private List<Effect> effects = new ArrayList<>();
  private long timerDeadline = Role.NEVER;
  private TermState termState;
  private long commitIndex;

  /// The leader-assigned timestamp of the last entry in the snapshot that was loaded at startup, or
  /// 0 if there was no snapshot.
  private final long snapshotTime;

  private Input.StateLost loss = new Input.StateLost(false, 0);
  private Input.DatabaseDamaged damage = new Input.DatabaseDamaged(false, false);
  private boolean isOutvoted;
  private Input.PeersCompared compared = new Input.PeersCompared(List.of(), List.of());

  /// The current leader, or the previous one while none is known.
  private @Nullable NodeId latestLeader;

  private long applied;
  private boolean isStateMachineOverloaded;
  private @Nullable Contradiction contradiction;
  private Effect.RoleChanged lastRoleChange;

  CoreState(
      CoreConfig config,
      Ballot ballot,
      LogShape log,
      Membership bootstrapRecord,
      @Nullable SnapshotMeta snapshot,
      RandomGenerator random) {
    this.config = config;
    this.self = new Peer(config.self(), config.incarnation());
    this.log = new LogMetadata(log);
    this.members =
        new MembershipLog(self, bootstrapRecord, MembershipLog.fromStorage(snapshot, log));
    this.disk = new LocalWriteState(config.electionTimeoutNanos(), this.log.lastIndex());
    this.random = random;
    this.snapshotTime = snapshot == null ? 0 : snapshot.replicatedTime();
    this.commitIndex = log.before().index(); // compacted entries are committed
    if (snapshot != null) {
      commitIndex = Math.max(commitIndex, snapshot.last().index());
    }
    members.committed(commitIndex);
    // If entries are missing between the snapshot and the start of the log, one of them may have
    // changed the membership, so mark the membership as unknown. This must come after committing
    // the snapshot's own membership, which would make it known again.
    if ((snapshot == null ? 0 : snapshot.last().index()) < log.before().index()) {
      members.markCommittedMembershipLost();
    }
    this.termState = TermState.recovered(ballot.term(), ballot.votedFor());
    this.lastRoleChange = new Effect.RoleChanged(NodeRole.FOLLOWER, ballot.term(), null);
  }

  void beginStep(long nowNanos, List<Effect> into) {
    now = Math.max(now, nowNanos);
    effects = into;
  }

  long now() {
    return now;
  }

  NodeId self() {
    return self.id();
  }

  /// Returns this replica's node ID and incarnation (the ID of its data directory).
  Peer selfPeer() {
    return self;
  }

  /// Returns a random election timeout in `[T, 2T)`, which makes split votes rare (§5.2).
  long randomElectionTimeout() {
    return config.electionTimeoutNanos() + random.nextLong(config.electionTimeoutNanos());
  }

  /// Returns a random value in `[0, bound)`, or 0 if the bound is not positive.
  long randomBelow(long bound) {
    return random.nextLong(Math.max(1, bound));
  }

  // ---- term and vote

  long term() {
    return termState.number();
  }

  /// Returns the state of the current term, including its vote and leader.
  TermState termState() {
    return termState;
  }

  /// Moves to a later term in memory. [#persistTermAndVote] persists it before any message carries
  /// it.
  void enterTerm(long next) {
    termState = termState.next(next);
    if (contradiction != null && next > contradiction.term()) {
      contradiction = null;
      effects.add(new Effect.Unhealthy(null));
    }
  }

  /// Persists the term and vote in one write, if either has changed. They must be durable before a
  /// message reveals them, or a restarted node could vote twice in a term (§5.1).
  void persistTermAndVote() {
    if (!termState.isSaved()) {
      termState.markSaved();
      effects.add(new Effect.SaveBallot(disk.writeTermAndVote(now), term(), termState.votedFor()));
    }
  }

  /// Returns whether the current term and vote are on disk. A candidate counts its own vote only
  /// then (durability.md rule O4).
  boolean isTermAndVoteDurable() {
    return termState.isSaved() && disk.isTermAndVoteDurable();
  }

  // ---- commit

  long commitIndex() {
    return commitIndex;
  }

  /// Advances the commit index. No other method changes it.
  void commitTo(long index) {
    Invariant.COMMIT_GROWS.require(index > commitIndex, index, commitIndex);
    Invariant.COMMIT_WITHIN_LOG.require(index <= log.lastIndex(), index, log.lastIndex());
    commitIndex = index;
    effects.add(new Effect.Commit(index));
    if (!members.isEffectiveCommitted()) {
      MembershipAt before = members.committed();
      members.committed(index);
      notifyIfCommittedMembershipChanged(before);
    }
  }

  private void notifyIfCommittedMembershipChanged(MembershipAt before) {
    MembershipAt committed = members.committed();
    if (!committed.equals(before)) {
      connections.keepOnly(peer -> !members.isRemoved(peer), members.effective());
      effects.add(new Effect.MembershipCommitted(committed.id().index(), committed.membership()));
    }
  }

  /// Records the state machine's applied index.
  void applied(long index) {
    applied = index;
  }

  long applied() {
    return applied;
  }

  /// See [Input.StateMachineOverloaded].
  void setStateMachineOverloaded(boolean overloaded) {
    isStateMachineOverloaded = overloaded;
  }

  boolean isStateMachineOverloaded() {
    return isStateMachineOverloaded;
  }

  /// Commits an entry that the leader has found on a quorum. The entry must be from the current
  /// term, because an older one could still be overwritten (§5.4.2, Figure 8).
  void commitAsLeader(long index) {
    long counted = log.termAt(index);
    Invariant.COMMIT_OF_OWN_TERM.require(counted == term(), counted, term());
    commitTo(index);
    startupCatchUp.onLeaderCommit(index, /* isCapped= */ false);
  }

  /// Records whether the state machine cannot be rebuilt locally, because the log is compacted and
  /// no snapshot is intact (durability.md rule P6).
  void setStateLost(Input.StateLost report) {
    loss = report;
  }

  /// Returns the lowest index at which a snapshot can replace a lost or damaged state.
  long minSnapshotIndex() {
    return Math.max(log.terms().before().index(), loss.atLeast());
  }

  boolean hasLostState() {
    return loss.lost();
  }

  void setDatabaseDamage(Input.DatabaseDamaged report) {
    damage = report;
  }

  boolean isDatabaseDamaged() {
    return damage.damaged();
  }

  void setOutvoted(boolean outvoted) {
    isOutvoted = outvoted;
  }

  boolean isOutvoted() {
    return isOutvoted;
  }

  /// Returns whether a follower is outvoted and has a state. Such a follower always declines
  /// leadership, so its heartbeat replies correct a report that is out of date.
  boolean isOutvoted(FollowerProgress follower) {
    return follower.declinesLeadership() && compared.outvoted().contains(follower.peer());
  }

  void setComparedPeers(Input.PeersCompared peers) {
    compared = peers;
  }

  /// Returns whether clients would see other data if this replica succeeded the latest leader.
  boolean differsFromLeader() {
    return latestLeader != null && compared.differing().contains(latestLeader);
  }

  /// Returns whether this replica needs a snapshot even if its log matches the leader's.
  boolean wantsSnapshot() {
    return loss.lost() || (damage.wantsSnapshot() && !isOutvoted);
  }

  /// Returns the latest known entry timestamp. A new leader continues from it, so that time never
  /// decreases along the log (protocol.md rule 13).
  long replicatedTime() {
    return Math.max(log.lastTime(), snapshotTime);
  }

  // ---- log

  /// Appends a no-op entry, such as the one with which a leader starts its term.
  void appendNoOp(long time) {
    EntryId id = new EntryId(log.lastIndex() + 1, term());
    long write = nextLogWrite(id.index(), id.index());
    log.append(term(), 1, time, commitIndex);
    effects.add(new Effect.AppendOwn(write, id, null, time));
  }

  /// Appends a membership entry on the leader. It takes effect at once, before it commits (§6).
  void appendMembership(Membership next, long time) {
    EntryId id = new EntryId(log.lastIndex() + 1, term());
    long write = nextLogWrite(id.index(), id.index());
    log.append(term(), 1, time, commitIndex);
    members.append(new MembershipAt(id, next));
    effects.add(new Effect.AppendOwn(write, id, next, time));
    effects.add(new Effect.MembershipChanged(id.index(), next));
  }

  /// Records that the leader has appended `count` proposed entries. The core tracks only their
  /// metadata; the runtime holds the payloads.
  void appendProposed(int count, long time) {
    EntryId first = new EntryId(log.lastIndex() + 1, term());
    long write = nextLogWrite(first.index(), log.lastIndex() + count);
    log.append(term(), count, time, commitIndex);
    effects.add(new Effect.Append(write, first, count, time));
  }

  /// Appends the batch's entries from index `first` on a follower, after truncating any local
  /// entries at or above that index.
  void appendReceived(EntryBatch entries, List<TermRun> runs, long first) {
    Invariant.LEADER_APPENDS_ONLY.require(
        lastRoleChange.role() != NodeRole.LEADER, first, log.lastIndex());
    boolean changed = false;
    if (first <= log.lastIndex()) {
      Invariant.COMMITTED_STAYS.require(first > commitIndex, first, commitIndex);
      log.truncate(first);
      changed = members.effectiveIndex() >= first;
      members.truncate(first);
    }
    long lastTerm = entries.last().term();
    Invariant.TERMS_ALONG_LOG.require(lastTerm <= term(), lastTerm, term());
    long write = nextLogWrite(first, entries.lastIndex());
    log.append(entries, runs, first, commitIndex);
    int count = (int) (entries.lastIndex() - first + 1);
    effects.add(new Effect.Append(write, log.idAt(first), count, 0));
    for (EntryBatch.MembershipAt entry : entries.memberships()) {
      if (entry.id().index() >= first) {
        members.append(entry);
        changed = true;
      }
    }
    long effectiveIndex = members.effectiveIndex();
    Invariant.MEMBERSHIP_WITHIN_LOG.require(
        effectiveIndex <= log.lastIndex(), effectiveIndex, log.lastIndex());
    if (changed) {
      effects.add(new Effect.MembershipChanged(effectiveIndex, members.effective()));
    }
  }

  /// Replaces the log with a leader's snapshot and commits up to the snapshot's last entry. Term
  /// and role do not change (§7, durability.md rule D-i).
  void installSnapshot(SnapshotMeta snapshot) {
    EntryId last = snapshot.last();
    Invariant.TERMS_ALONG_LOG.require(last.term() <= term(), last.term(), term());
    long write = nextLogWrite(commitIndex + 1, last.index());
    log.resetAfter(last, snapshot.replicatedTime());
    effects.add(new Effect.InstallSnapshot(write, snapshot));
    MembershipAt committed = members.committed();
    boolean changed = members.install(snapshot.membership(), commitIndex);
    notifyIfCommittedMembershipChanged(committed);
    commitTo(last.index());
    if (changed) {
      effects.add(new Effect.MembershipChanged(members.effectiveIndex(), members.effective()));
    }
  }

  /// If this node lost its membership along with its snapshots, takes the membership from a
  /// snapshot that the leader sent. The snapshot must leave no gap before the start of the local
  /// log, but need not be installed (durability.md rule P6).
  void recoverMembership(SnapshotMeta snapshot) {
    if (snapshot.last().index() >= log.terms().before().index()) {
      Membership before = members.effective();
      MembershipAt committed = members.committed();
      members.recoverLost(snapshot.membership());
      notifyIfCommittedMembershipChanged(committed);
      if (!members.effective().equals(before)) {
        effects.add(new Effect.MembershipChanged(members.effectiveIndex(), members.effective()));
      }
    }
  }

  /// Returns the sequence number for a new log write. Any unsaved term is written first, so that
  /// after a crash the log never holds an entry from a later term than the stored one
  /// (durability.md rule O2). The write changes the log's last entry, so the idle time restarts.
  private long nextLogWrite(long first, long last) {
    clock.restart(now);
    persistTermAndVote();
    return disk.writeEntries(first, last, now);
  }

  /// Records that all disk writes up to the given sequence number are durable (durability.md rule
  /// O1).
  void onDurable(long write) {
    disk.onDurable(write, now);
    long index = disk.durableIndex();
    Invariant.DURABLE_WITHIN_LOG.require(index <= log.lastIndex(), index, log.lastIndex());
  }

  // ---- outgoing messages and effects

  /// Sends a message after all writes so far are durable. Acknowledgements of entries need this,
  /// because the leader counts them toward commit (durability.md rule O4).
  void sendWhenDurable(Peer to, Message message) {
    persistTermAndVote();
    send(to, message, disk.lastWrite());
  }

  /// Sends a message after the term and vote are durable, without waiting for later log writes.
  /// Used for votes, heartbeats and other messages that acknowledge no entries (durability.md rule
  /// O4).
  void sendAfterTermAndVote(Peer to, Message message) {
    persistTermAndVote();
    send(to, message, disk.lastTermAndVoteWrite());
  }

  private void send(Peer to, Message message, long afterWrite) {
    disk.requireNotFailed();
    effects.add(new Effect.Send(to, message, afterWrite));
  }

  /// Emits an effect that changes no core state and waits for no write.
  void emit(Effect effect) {
    effects.add(effect);
  }

  void storeSnapshot(Peer from, int replication) {
    effects.add(new Effect.StoreSnapshot(from, term(), replication));
  }

  /// Closes a peer's streams. Repeats within a heartbeat interval are suppressed, because many bad
  /// messages from the peer may already be queued.
  void resetStreams(Peer peer, String reason, boolean isSilent) {
    if (connections.reset(peer, now, config.heartbeatNanos())) {
      effects.add(new Effect.Reset(peer, reason, isSilent));
    }
  }

  void refuse(long ticket, Refusal refusal) {
    effects.add(new Effect.Refuse(ticket, refusal));
  }

  void readsReady(long ticket, long index) {
    // Assert that the entry at the read index is from the current term. If that entry has been
    // compacted, use the term of the last compacted entry instead.
    long known = Math.max(index, log.terms().before().index());
    long readTerm = log.termAt(known);
    Invariant.READS_AFTER_OWN_COMMIT.require(readTerm == term(), readTerm, term());
    effects.add(new Effect.ReadsReady(ticket, index));
  }

  // ---- notifications

  @Nullable String unhealthy() {
    return contradiction == null ? null : contradiction.reason();
  }

  /// Marks this replica as unhealthy because the leader's log conflicts with an entry that is
  /// committed here. This state lasts until that leader's term ends (durability.md rule P4).
  void unhealthy(String reason, long untilTermEnds) {
    if (!reason.equals(unhealthy())) {
      effects.add(new Effect.Unhealthy(reason));
    }
    contradiction = new Contradiction(reason, untilTermEnds);
  }

  /// Emits [Effect.RoleChanged] if the role, term or leader has changed.
  void notifyRole(NodeRole role, @Nullable NodeId leader) {
    if (leader != null) {
      latestLeader = leader;
    }
    if (role != lastRoleChange.role()
        || term() != lastRoleChange.term()
        || !Objects.equals(leader, lastRoleChange.leader())) {
      lastRoleChange = new Effect.RoleChanged(role, term(), leader);
      effects.add(lastRoleChange);
    }
  }

  /// Records that the timer of the last [Effect.WakeAt] has fired.
  void onTimerFired() {
    timerDeadline = Role.NEVER;
  }

  /// Asks the runtime for a timer at the deadline, unless one is already set to fire by then. Every
  /// message from the leader postpones the election deadline, and letting the old timer fire early
  /// is cheaper than setting a new one for each message (protocol.md rule 19).
  void wakeAt(long deadlineNanos) {
    if (deadlineNanos < timerDeadline) {
      timerDeadline = deadlineNanos;
      effects.add(new Effect.WakeAt(deadlineNanos));
    }
  }
}
