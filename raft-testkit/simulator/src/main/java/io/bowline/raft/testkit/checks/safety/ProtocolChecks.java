package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.messages.MessageSafetyChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.model.SessionModel;
import io.bowline.raft.testkit.checks.resources.ResourceLimitChecks;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/// Checks Raft's safety properties against a reference state of the whole group: its leaders, its
/// committed log and each node's durable log. Also owns the more specialized checkers.
///
/// Only a leader may be first to commit an index, and the entry must be durable on a quorum and
/// present on all later leaders. Leaders only append, and committed entries are not truncated. A
/// node applies only committed entries, and [UnstoredEntryChecks] says which of them it must have
/// stored.
public final class ProtocolChecks implements SimulatedNetwork.Observer {
  private final Simulation simulation;
  private final MessageSafetyChecks wire;
  private final StorageChecks[] nodes;
  private final RetainedLogTracker retainedLogs;
  private final PersistBeforeSendChecks persistence;
  private final ElectionChecks elections;
  private final DiskCorruptionBudget corruptionBudget;
  private final ResourceLimitChecks resourceLimits;
  private final PeerBootIdChecks peerBootIds;
  private final SessionTableChecks sessions = new SessionTableChecks(this);
  private final LogTermModel committed = new LogTermModel();
  private final ReferenceMembershipHistory members;
  private final BootstrapChecks bootstrap;
  private final CommitQuorumChecks commits;
  private final RoleChangeDetector roles;
  private final AppliedIndexTracker applied;
  private final ReplicatedTimeChecks time;
  private final Marks marks;
  private final TreeSet<Long> truncated = new TreeSet<>();
  private boolean anyDiskCorrupted;
  private final Set<Integer> misinformed = new TreeSet<>();

  /// Whether the latest delivered message is a rejection of entries.
  private boolean deliveredRejection;

  /// Whether a fault has altered a rejection, which a leader cannot tell from a real loss.
  private boolean anyRejectionAltered;

  public ProtocolChecks(
      Simulation simulation, MessageSafetyChecks wire, ConfiguredNodeLimits[] settings) {
    int nodes = settings.length;
    this.resourceLimits = new ResourceLimitChecks(simulation, settings);
    this.peerBootIds = new PeerBootIdChecks(simulation, this, nodes);
    this.simulation = simulation;
    this.wire = wire;
    this.nodes = new StorageChecks[nodes];
    this.retainedLogs = new RetainedLogTracker(nodes);
    this.persistence = new PersistBeforeSendChecks(simulation, this, nodes);
    this.elections = new ElectionChecks(simulation, this, nodes);
    this.corruptionBudget = new DiskCorruptionBudget(simulation, this, nodes);
    this.roles = new RoleChangeDetector(simulation, nodes);
    this.marks = simulation.marks();
    this.time = new ReplicatedTimeChecks(simulation, this, nodes);
    this.applied = new AppliedIndexTracker(this, nodes);
    this.members = new ReferenceMembershipHistory(simulation, committed);
    wire.entries().register(members);
    this.bootstrap = new BootstrapChecks(simulation, members, nodes);
    this.commits = new CommitQuorumChecks(this, nodes);
  }

  public void add(int slot, StorageChecks checks) {
    nodes[slot] = checks;
  }

  /// Records that the group bootstrapped and committed up to `last` before the run began.
  public void startAfter(Membership record, EntryId last) {
    committed.fillTo(last);
    wire.entries().startAfter(last.index());
    for (Member member : record.members()) {
      int slot = Names.slot(member.id());
      nodes[slot].durable().replaced(committed, new Ballot(last.term(), null));
      bootstrap.opened(slot, Objects.requireNonNull(member.incarnation()));
      onBootstrapSaved(slot, Founding.written(record));
    }
    record
        .members()
        .forEach(one -> onBootstrapSaved(Names.slot(one.id()), Founding.complete(record)));
  }

  public StorageChecks node(int slot) {
    return nodes[slot];
  }

  public Marks marks() {
    return marks;
  }

  public ReplicatedTimeChecks time() {
    return time;
  }

  public ElectionChecks elections() {
    return elections;
  }

  PeerBootIdChecks peerBootIds() {
    return peerBootIds;
  }

  public DiskCorruptionBudget corruptionBudget() {
    return corruptionBudget;
  }

  public ResourceLimitChecks resourceLimits() {
    return resourceLimits;
  }

  public AppliedIndexTracker applied() {
    return applied;
  }

  public PersistBeforeSendChecks persistence() {
    return persistence;
  }

  /// Returns the highest index that any node has reported as committed.
  public long commitIndex() {
    return committed.last();
  }

  /// The term of the last entry that is committed.
  public long committedTerm() {
    return committed.lastTerm();
  }

  /// Returns the terms of the committed entries.
  public LogTermModel committed() {
    return committed;
  }

  /// Records that the node's disk was erased, replaced or corrupted, so its contents cannot be
  /// relied on.
  public void markCorrupted(int slot) {
    anyDiskCorrupted = true;
    corruptionBudget.markCorrupted(slot);
    wire.forget(slot);
  }

  /// Forgets the node's bootstrap progress, its votes and its record of peer restarts, because its
  /// data directory was replaced or erased.
  public void replaced(int slot) {
    bootstrap.wiped(slot);
    peerBootIds.onDiskReplaced(slot);
    wire.forget(slot);
  }

  /// Checks that a leader reports lost entries only after a fault that can destroy them.
  public void onLossReported(int leader) {
    if (!anyDiskCorrupted
        && !anyRejectionAltered
        && Arrays.stream(nodes).noneMatch(node -> node.durable().hasLostTail())) {
      throw fail(
          "LOSS_IS_REAL",
          leader,
          "reported that a follower lost entries, but all disks are intact");
    }
  }

  public RetainedLogTracker retainedLogs() {
    return retainedLogs;
  }

  /// Records that a fault alters the hashes that a node receives, so that it may be outvoted.
  public void onHashesAltered(int slot) {
    misinformed.add(slot);
  }

  public boolean mayBeOutvoted(int slot) {
    return misinformed.contains(slot);
  }

  public boolean expectsDivergence() {
    return !misinformed.isEmpty();
  }

  public boolean isCorrupted(int slot) {
    return corruptionBudget.isCorrupted(slot);
  }

  void recovered(int slot, LogTermModel log, long term) {
    persistence.recovered(slot);
    time.reset(slot);
    elections.started(slot);
    int startCount = elections.startCount(slot);
    marks.hitIf(startCount == 10, LogCoverage.TENTH_LIFE);
    marks.hitIf(startCount > 1 && log.last() == 0, LogCoverage.RECOVERED_EMPTY);
    marks.hitIf(startCount > 1 && marks.newestTerm > term, LogCoverage.STARTED_IN_OTHER_TERM);
    RunObserver observer = simulation.observer();
    roles.started(slot, term);
    observer.log(simulation.now(), slot, log.last(), log.lastTerm(), log.last());
  }

  void entry(EntryBatch.Cursor cursor, long prevTerm) {
    wire.entries().checkEntry(cursor, prevTerm);
  }

  /// Checks that the node may truncate its log. A leader never may. A follower must not remove a
  /// committed entry once it has reached the term in which that entry was committed. A follower
  /// still in an earlier term may remove it, because a delayed message from an old leader can
  /// arrive before any from the leader that committed the entry (Raft paper, section 5.4.3).
  void checkTruncation(int slot, long first, LogTermModel log, EntryBatch batch) {
    recordTruncationCoverage(slot, first, log, batch);
    long term = nodes[slot].term();
    if (isLeader(slot, term)) {
      throw fail(
          "LEADER_APPENDS_ONLY",
          slot,
          "overwrote its log from index " + first + " as leader of term " + term);
    }
    if (first <= elections.committedUpTo(term) && committed.contains(first, log.termAt(first))) {
      throw fail(
          "COMMITTED_STAYS",
          slot,
          "truncated " + log + " from index " + first + ", but the committed log is " + committed);
    }
  }

  private void recordTruncationCoverage(int slot, long first, LogTermModel log, EntryBatch batch) {
    marks.hit(LogCoverage.TRUNCATED);
    marks.hitIf(first == 1, LogCoverage.TRUNCATED_FROM_THE_FIRST);
    marks.hitIf(log.last() - first >= 9, LogCoverage.TRUNCATED_MANY);
    marks.hitIf(nodes[slot].durable().log().last() >= first, LogCoverage.TRUNCATED_DURABLE);
    marks.hitIf(batch.lastIndex() < log.last(), LogCoverage.TRUNCATED_BY_SHORTER);
    marks.hitIf(
        !truncated.add(first * nodes.length + slot), LogCoverage.TRUNCATED_TWICE_AT_ONE_INDEX);
    marks.hitIf(log.termAt(first) != log.lastTerm(), LogCoverage.TRUNCATED_OLDER_LEADERS_ENTRIES);
  }

  boolean hasLeader(long term) {
    return elections.hasLeader(term);
  }

  boolean isLeader(int slot, long term) {
    return elections.isLeader(slot, term);
  }

  private void elected(int slot, long term) {
    if (elections.elected(slot, term)) {
      resourceLimits.resetUncommitted(
          // Restart the count of uncommitted bytes, because a new leader's limit does not cover
          // entries of earlier terms.
          slot);
      roles.updateRole(slot, "LEADER", term);
    }
  }

  long leadersTermAt(long term, long index) {
    return elections.leadersTermAt(term, index);
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.AppendEntries append) {
      elected(from, append.term());
      onLeaderCommit(from, append.term(), append.commit());
    } else if (message instanceof Message.Heartbeat beat
        && leadersTermAt(beat.term(), beat.commit()) == beat.term()) {
      elected(from, beat.term());
      onLeaderCommit(from, beat.term(), beat.commit());
    } else if (message instanceof Message.Heartbeat beat) {
      elected(from, beat.term());
    } else if (message instanceof Message.ReadIndexReply reply) {
      onLeaderCommit(from, reply.term(), reply.index()); // the follower commits up to it
    } else if (message instanceof Message.RequestVote ask) {
      elections.onVoteRequested(from, ask);
    } else if (message instanceof Message.VoteReply reply && reply.granted()) {
      elections.votes().granted(from, to, reply.term());
    }
    if (simulation.isObserved()) {
      roles.sent(from, message);
    }
    time.sent(from, message);
    persistence.sent(from, to, message);
  }

  @Override
  public void altered(int from, int to) {
    anyRejectionAltered |= deliveredRejection;
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    deliveredRejection = message instanceof Message.AppendReply rejection && !rejection.matched();
    persistence.received(from, to, message);
    time.received(to, message);
    if (!fromTheDead) {
      peerBootIds.onDelivered(from, to);
    }
    if (message instanceof Message.VoteReply reply && reply.granted()) {
      elections.votes().onVoteReceived(from, to, reply.term());
    }
  }

  /// Checks the commit index in a leader's message.
  private void onLeaderCommit(int slot, long term, long index) {
    if (index > committed.last()) {
      checkNewCommit(slot, term, index);
    }
  }

  /// Called when a node's commit index advances.
  public void committed(int slot, long index) {
    if (index > committed.last()) {
      checkNewCommit(slot, termLedBy(slot, index), index);
    }
    nodes[slot].unstored().onCommitted(index);
    if (index > nodes[slot].durable().log().last()) {
      marks.hit(ReplicationCoverage.COMMIT_AHEAD_OF_DISK);
      LogTermModel written = nodes[slot].log();
      boolean isAnother =
          index <= written.last() && !committed.contains(index, written.termAt(index));
      marks.hitIf(isAnother, ReplicationCoverage.COMMIT_OVER_ENTRY_IN_FORCE);
    }
    simulation.observer().commit(simulation.now(), slot, index);
  }

  /// Returns the latest term in which the node was leader, and fails the run if it never was. If
  /// the node is the only voter, its election is inferred from its stored vote, because it can win
  /// without sending a message.
  private long termLedBy(int slot, long index) {
    Ballot own = nodes[slot].durable().ballot();
    if (own.isFor(Names.id(slot))
        && !hasLeader(own.term())
        && elections.votes().isSoleVoter(slot)) {
      elected(slot, own.term());
    }
    long term = elections.newestTermOf(slot);
    if (term == 0) {
      throw fail(
          "COMMIT_BY_LEADER",
          slot,
          "was first to commit index " + index + ", but has never been leader");
    }
    return term;
  }

  /// Checks that a newly committed entry is durable on a quorum and present on all later leaders.
  private void checkNewCommit(int slot, long term, long index) {
    LogTermModel sample = commits.requireQuorum(slot, term, index);
    long before = committed.last();
    committed.extendFrom(sample, index);
    members.committed(before);
    commits.recordCoverage(slot, term, before);
    elections.onCommitReported(term, index);
    for (Map.Entry<Long, ElectionChecks.ElectedLeader> later :
        elections.leadersAfter(term).entrySet()) {
      if (!later.getValue().atElection().contains(index, term)) {
        throw fail(
            "LEADER_COMPLETENESS",
            later.getValue().slot(),
            "was leader of term "
                + later.getKey()
                + " without the committed entry "
                + index
                + "@"
                + term);
      }
    }
  }

  /// Whether the condition holds for the voters of at least one membership that the node may have
  /// used since the given time. In a joint configuration, it must hold for both the old and the new
  /// voters.
  boolean holdsForRecentMembership(int slot, long since, Predicate<List<Member>> condition) {
    Membership own = nodes[slot].effectiveMembership();
    if (own != null && ReferenceQuorum.voterSets(own).stream().allMatch(condition)) {
      return true;
    }
    List<MembershipAt> pending = members.pending();
    for (Membership other : members.since(since)) {
      // For a committed joint configuration, test only the new voters. The leader may already use
      // the final configuration, which the checks do not see until it is sent or written.
      boolean isCommitted = pending.stream().noneMatch(at -> at.membership().equals(other));
      if (isCommitted
          ? condition.test(ReferenceQuorum.incoming(other))
          : ReferenceQuorum.voterSets(other).stream().allMatch(condition)) {
        return true;
      }
    }
    return false;
  }

  /// Whether the node and the selected slots form a quorum of a membership that the node may have
  /// used since the given time.
  public boolean isQuorumWith(int slot, long since, IntPredicate condition) {
    Predicate<Member> counts =
        member -> Names.slot(member.id()) == slot || condition.test(Names.slot(member.id()));
    return holdsForRecentMembership(
        slot, since, voters -> ReferenceQuorum.hasMajority(voters, counts));
  }

  public BootstrapChecks bootstrap() {
    return bootstrap;
  }

  /// Called when a node has durably saved its progress in bootstrapping the group. Checks that the
  /// new state is legal, and records it.
  void onBootstrapSaved(int slot, Founding next) {
    bootstrap.onBootstrapSaved(slot, next);
    Membership record = next.record();
    if (next.isComplete() && record != null) {
      members.onBootstrapped(record);
    }
  }

  /// Returns the group's membership history.
  public ReferenceMembershipHistory members() {
    return members;
  }

  /// Checks that the applied index is committed, and durable on this node unless it may apply that
  /// entry early (durability.md rule O5).
  public void applied(int slot, long index) {
    LogTermModel held = nodes[slot].durable().log();
    UnstoredEntryChecks unstored = nodes[slot].unstored();
    if (index > committed.last() || !unstored.isStored(unstored.requiredIndex(index))) {
      throw fail(
          "APPLIED_IS_DURABLE",
          slot,
          "applied index "
              + index
              + ", but the committed log is "
              + committed
              + " and its durable log is "
              + held);
    }
    if (members.bootstrapRecord() == null) {
      throw fail(
          "FOUNDED_FIRST",
          slot,
          "applied index " + index + " before any replica completed bootstrap");
    }
    applied.applied(slot, index);
    simulation.observer().applied(simulation.now(), slot, index);
  }

  /// Checks that nodes at the same applied index have the same session table (I13).
  public void sessions(int slot, long index, long hash) {
    sessions.checkHash(slot, index, hash);
  }

  /// Sets the reference model for the nodes' session tables.
  public void sessions(SessionModel model) {
    sessions.model(model);
    wire.entries().register(model);
  }

  /// Records how many bytes of recent log entries the node cached in memory when it had applied
  /// `index`.
  public void cached(int slot, long index, long bytes) {
    nodes[slot].recordCacheSize(index, bytes);
  }

  /// Whether the node's durable log contains every committed entry.
  public boolean hasAllCommitted(int slot) {
    long last = committed.last();
    return nodes[slot].durable().log().termAt(last) == committed.termAt(last);
  }

  /// Checks that the node has every committed entry on disk. Called at the end of a run, after all
  /// nodes have caught up.
  public void requireAllCommitted(int slot) {
    if (!hasAllCommitted(slot)) {
      LogTermModel held = nodes[slot].durable().log();
      throw fail(
          "DURABILITY",
          slot,
          "ended with the durable log " + held + ", but the committed log is " + committed);
    }
  }

  public SimulationFailure fail(String check, int slot, String what) {
    return simulation.failure(check, "n" + (slot + 1) + " " + what);
  }
}
