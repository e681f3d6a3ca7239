package io.bowline.raft.core;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.TermRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Figure 2's "State": term, commit index, log and memberships, and the effects of a step. It is the
 * only class that changes them, so each invariant is checked in one place; roles come and go, this
 * stays. The cost: a role asks here for everything, and cannot be read without this class.
 */
final class CoreState {
  /** The leader of a term contradicts an entry that is committed here, until that term is over. */
  private record Contradiction(String reason, long term) {}

  final CoreConfig config;
  final LogMetadata log;
  final MembershipLog members;
  final LocalWriteState disk;
  final PeerConnectionTracker streams = new PeerConnectionTracker();
  final ReplicationIdGenerator replications = new ReplicationIdGenerator();
  final LeaseGrant promise = new LeaseGrant(this);
  final LeadershipTransfer handOver = new LeadershipTransfer(this);
  final ElectionBackoff backoff = new ElectionBackoff(this);
  private final Peer self;
  private final RandomGenerator random;

  private long now = Long.MIN_VALUE;
  private List<Effect> effects = new ArrayList<>();
  private long armedWake = Role.NEVER;
  private TermState current;
  private long commitIndex;

  /** Of the newest entry in the snapshot that this node began with. */
  private final long snapshotTime;

  private boolean hasLostState;
  private long applied;
  private @Nullable Contradiction contradiction;
  private Effect.RoleChanged told;

  CoreState(
      CoreConfig config,
      Ballot ballot,
      LogShape log,
      Membership founding,
      @Nullable SnapshotMeta snapshot,
      RandomGenerator random) {
    this.config = config;
    this.self = new Peer(config.self(), config.incarnation());
    this.log = new LogMetadata(log);
    this.members = new MembershipLog(self, founding, MembershipLog.known(snapshot, log));
    this.disk = new LocalWriteState(config.electionTimeoutNanos(), this.log.lastIndex());
    this.random = random;
    this.snapshotTime = snapshot == null ? 0 : snapshot.replicatedTime();
    this.commitIndex = log.before().index(); // what a snapshot stands for is committed
    if (snapshot != null) {
      commitIndex = Math.max(commitIndex, snapshot.last().index());
    }
    members.committed(commitIndex);
    // The entries between the snapshot and the log may have changed the membership. Check this
    // last,
    // because committing the snapshot's own membership would clear the flag.
    if ((snapshot == null ? 0 : snapshot.last().index()) < log.before().index()) {
      members.guessed();
    }
    this.current = TermState.recovered(ballot.term(), ballot.votedFor());
    this.told = new Effect.RoleChanged(NodeRole.FOLLOWER, ballot.term(), null);
  }

  void begin(long nowNanos, List<Effect> into) {
    now = Math.max(now, nowNanos);
    effects = into;
  }

  long now() {
    return now;
  }

  NodeId self() {
    return self.id();
  }

  /** This very directory. */
  Peer selfPeer() {
    return self;
  }

  /** A new election timeout, from [t, 2t) (§5.2). */
  long drawElectionTimeout() {
    return config.electionTimeoutNanos() + random.nextLong(config.electionTimeoutNanos());
  }

  /** From 0 to below the bound. */
  long draw(long bound) {
    return random.nextLong(Math.max(1, bound));
  }

  // ---- term and vote

  long term() {
    return current.number();
  }

  /** All else that belongs to the term. */
  TermState current() {
    return current;
  }

  /** Nothing speaks for the new term before the ballot is written: {@link #saveBallot}. */
  void enterTerm(long next) {
    current = current.next(next);
    if (contradiction != null && next > contradiction.term()) {
      contradiction = null;
      effects.add(new Effect.Unhealthy(null));
    }
  }

  /** §5.1: term and vote are on disk before an answer tells of them; one write for both. */
  void saveBallot() {
    if (!current.isSaved()) {
      current.saved();
      effects.add(new Effect.SaveBallot(disk.writeBallot(now), term(), current.votedFor()));
    }
  }

  /** Only then does a candidate count its own vote (durability O4). */
  boolean ballotIsDurable() {
    return current.isSaved() && disk.ballotIsDurable();
  }

  // ---- commit

  long commitIndex() {
    return commitIndex;
  }

  /** The only place where commitIndex moves. */
  void commitTo(long index) {
    Invariant.COMMIT_GROWS.require(index > commitIndex, index, commitIndex);
    Invariant.COMMIT_WITHIN_LOG.require(index <= log.lastIndex(), index, log.lastIndex());
    commitIndex = index;
    effects.add(new Effect.Commit(index));
    if (!members.isSettled()) {
      MembershipAt before = members.committed();
      members.committed(index);
      tellCommittedUnless(before);
    }
  }

  private void tellCommittedUnless(MembershipAt before) {
    MembershipAt committed = members.committed();
    if (!committed.equals(before)) {
      streams.keepOnly(peer -> !members.isRemoved(peer), members.effective());
      effects.add(new Effect.MembershipCommitted(committed.id().index(), committed.membership()));
    }
  }

  /** The state machine is so far. */
  void applied(long index) {
    applied = index;
  }

  long applied() {
    return applied;
  }

  /** A leader's: replicas of older entries prove nothing (§5.4.2, Figure 8). */
  void commitCounted(long index) {
    long counted = log.termAt(index);
    Invariant.COMMIT_OF_OWN_TERM.require(counted == term(), counted, term());
    commitTo(index);
  }

  /** durability P6: no snapshot here is whole, and the log does not begin with the first entry. */
  void lostState(boolean lost) {
    hasLostState = lost;
  }

  boolean hasLostState() {
    return hasLostState;
  }

  /** Where a new leader's replicated time begins (protocol 13). */
  long replicatedTime() {
    return Math.max(log.lastTime(), snapshotTime);
  }

  // ---- log

  /** A leader's first entry. */
  void appendNoOp(long time) {
    EntryId id = new EntryId(log.lastIndex() + 1, term());
    long write = logWrite(id.index(), id.index());
    log.append(term(), 1, time, commitIndex);
    effects.add(new Effect.AppendOwn(write, id, null, time));
  }

  /** A leader's: in force at once (§6). */
  void appendMembership(Membership next, long time) {
    EntryId id = new EntryId(log.lastIndex() + 1, term());
    long write = logWrite(id.index(), id.index());
    log.append(term(), 1, time, commitIndex);
    members.append(new MembershipAt(id, next));
    effects.add(new Effect.AppendOwn(write, id, next, time));
    effects.add(new Effect.MembershipChanged(id.index(), next));
  }

  /** A leader's entries, for payloads that were proposed. */
  void appendProposed(int count, long time) {
    EntryId first = new EntryId(log.lastIndex() + 1, term());
    long write = logWrite(first.index(), log.lastIndex() + count);
    log.append(term(), count, time, commitIndex);
    effects.add(new Effect.Append(write, first, count, time));
  }

  /** A follower's: the entries of that batch from {@code first} on replace what stands there. */
  void appendReceived(EntryBatch entries, List<TermRun> runs, long first) {
    Invariant.LEADER_APPENDS_ONLY.require(told.role() != NodeRole.LEADER, first, log.lastIndex());
    boolean changed = false;
    if (first <= log.lastIndex()) {
      Invariant.COMMITTED_STAYS.require(first > commitIndex, first, commitIndex);
      log.truncate(first);
      changed = members.effectiveIndex() >= first;
      members.truncate(first);
    }
    long lastTerm = entries.last().term();
    Invariant.TERMS_ALONG_LOG.require(lastTerm <= term(), lastTerm, term());
    long write = logWrite(first, entries.lastIndex());
    log.append(entries, runs, first, commitIndex);
    int count = (int) (entries.lastIndex() - first + 1);
    effects.add(new Effect.Append(write, log.idAt(first), count, 0));
    for (EntryBatch.MembershipAt entry : entries.memberships()) {
      if (entry.id().index() >= first) {
        members.append(entry);
        changed = true;
      }
    }
    long inForce = members.effectiveIndex();
    Invariant.MEMBERSHIP_WITHIN_LOG.require(inForce <= log.lastIndex(), inForce, log.lastIndex());
    if (changed) {
      effects.add(new Effect.MembershipChanged(inForce, members.effective()));
    }
  }

  /**
   * §7, durability D-i: what a snapshot of the leader's holds is committed, and the log begins anew
   * behind it. Neither term nor role change.
   */
  void install(SnapshotMeta snapshot) {
    EntryId last = snapshot.last();
    Invariant.TERMS_ALONG_LOG.require(last.term() <= term(), last.term(), term());
    long write = logWrite(commitIndex + 1, last.index());
    log.beginBehind(last, snapshot.replicatedTime());
    effects.add(new Effect.InstallSnapshot(write, snapshot));
    MembershipAt committed = members.committed();
    boolean changed = members.install(snapshot.membership(), commitIndex);
    tellCommittedUnless(committed);
    commitTo(last.index());
    if (changed) {
      effects.add(new Effect.MembershipChanged(members.effectiveIndex(), members.effective()));
    }
  }

  /** durability P6: a snapshot that says no more than the log may say who the members were. */
  void learnMembers(SnapshotMeta snapshot) {
    if (snapshot.last().index() >= log.terms().before().index()) {
      Membership before = members.effective();
      MembershipAt committed = members.committed();
      members.learn(snapshot.membership());
      tellCommittedUnless(committed);
      if (!members.effective().equals(before)) {
        effects.add(new Effect.MembershipChanged(members.effectiveIndex(), members.effective()));
      }
    }
  }

  /** durability O2: no entry is written before the ballot of its term. */
  private long logWrite(long first, long last) {
    saveBallot();
    return disk.writeEntries(first, last, now);
  }

  /** All writes up to that one are durable (durability O1). */
  void durable(long write) {
    disk.durable(write, now);
    long index = disk.durableIndex();
    Invariant.DURABLE_WITHIN_LOG.require(index <= log.lastIndex(), index, log.lastIndex());
  }

  // ---- what leaves

  /** Append replies: sent once every write so far is durable (durability O4). */
  void sendWhenDurable(Peer to, Message message) {
    saveBallot();
    send(to, message, disk.lastWrite());
  }

  /**
   * Votes, vote requests, heartbeats, refusals: they wait for term and vote only (durability O4).
   */
  void sendWhenBallotDurable(Peer to, Message message) {
    saveBallot();
    send(to, message, disk.lastBallotWrite());
  }

  private void send(Peer to, Message message, long afterWrite) {
    disk.requireWhole();
    effects.add(new Effect.Send(to, message, afterWrite));
  }

  /** An effect that changes nothing here, and waits for no write. */
  void ask(Effect effect) {
    effects.add(effect);
  }

  void storeSnapshot(Peer from, int replication) {
    effects.add(new Effect.StoreSnapshot(from, term(), replication));
  }

  /** Its streams end; said once a heartbeat interval, for many of its messages may wait here. */
  void reset(Peer peer, String reason, boolean isSilent) {
    if (streams.reset(peer, now, config.heartbeatNanos())) {
      effects.add(new Effect.Reset(peer, reason, isSilent));
    }
  }

  void refuse(long ticket, Refusal refusal) {
    effects.add(new Effect.Refuse(ticket, refusal));
  }

  void readsReady(long ticket, long index) {
    long known = Math.max(index, log.terms().before().index()); // it may be compacted by now
    long readTerm = log.termAt(known);
    Invariant.READS_AFTER_OWN_COMMIT.require(readTerm == term(), readTerm, term());
    effects.add(new Effect.ReadsReady(ticket, index));
  }

  // ---- what others are told

  @Nullable String unhealthy() {
    return contradiction == null ? null : contradiction.reason();
  }

  /** durability P4: until the term is over whose leader contradicts what is committed here. */
  void unhealthy(String reason, long untilTermEnds) {
    if (!reason.equals(unhealthy())) {
      effects.add(new Effect.Unhealthy(reason));
    }
    contradiction = new Contradiction(reason, untilTermEnds);
  }

  /** Says role, term and leader, if any of them is not what was said before. */
  void tell(NodeRole role, @Nullable NodeId leader) {
    if (role != told.role() || term() != told.term() || !Objects.equals(leader, told.leader())) {
      told = new Effect.RoleChanged(role, term(), leader);
      effects.add(told);
    }
  }

  /** The last {@link Effect.WakeAt} is used up. */
  void woken() {
    armedWake = Role.NEVER;
  }

  /**
   * Asks to be woken, if not already before that time: a deadline that moves out with each message
   * costs one early wake for each timeout, and not an effect for each message.
   */
  void wakeAt(long deadlineNanos) {
    if (deadlineNanos < armedWake) {
      armedWake = deadlineNanos;
      effects.add(new Effect.WakeAt(deadlineNanos));
    }
  }
}
