package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/// Decides on the leader whether each replica, including the leader itself, is *able to serve*: it
/// is reachable, has disk space, and has stored and applied the entries that were committed an
/// election timeout ago (protocol.md rule 18).
///
/// Lag is the age of the oldest committed entry that a replica lacks. It therefore means the same
/// at any write rate, and the replicas of an idle or quiescent group have none.
///
/// The verdict guides transfers, membership changes and status reports. It never affects how votes,
/// commits, reads or leases are counted.
final class ServingMonitor {
  /// A leader steps down after its pending work has waited for this many election timeouts.
  static final int GIVE_WAY_TIMEOUTS = 5;

  /// A leader reports that it cannot commit after this many election timeouts.
  private static final int REPORT_STALL_TIMEOUTS = 3;

  /// A silent voter that can complete a handshake does so again within this many timeouts.
  private static final int DISCONNECTED_TIMEOUTS = 6;

  /// A follower that was slow to store is no better than a slow leader for this many timeouts.
  private static final int SLOW_SPELL_TIMEOUTS = 20;

  private static final long NOT_LAGGING = Long.MAX_VALUE;
  private static final long NO_PROBE = Long.MAX_VALUE;

  private final CoreState state;
  private final Replicator replicator;
  private final long timeoutNanos;
  private final long termStartIndex;
  private final CounterHistory appends;
  private final CounterHistory commits;

  /// The highest index on a quorum at the last sample, or -1 if no entry was uncommitted.
  private long stalledIndex = -1;

  private long stalledSince;

  /// Since when this leader has lagged with only brief breaks, or [#NOT_LAGGING].
  private long laggingSince = NOT_LAGGING;

  /// Until when a break in the lag counts as brief. Only a backlog of entries extends it.
  private long briefUntil = Long.MIN_VALUE;

  /// The no-op that tests the followers' disks in this shortage of space, or [#NO_PROBE].
  private long spaceProbeIndex = NO_PROBE;

  private long spaceProbeAt;

  ServingMonitor(CoreState state, Replicator replicator, long termStartIndex) {
    this.state = state;
    this.replicator = replicator;
    this.termStartIndex = termStartIndex;
    this.timeoutNanos = state.config.electionTimeoutNanos();
    this.appends = new CounterHistory(timeoutNanos / 8);
    this.commits = new CounterHistory(timeoutNanos / 8);
  }

  /// Records the group's progress. Called once per heartbeat interval, so writes cost nothing.
  void sample() {
    appends.record(state.log.lastIndex(), state.now());
    commits.record(state.commitIndex(), state.now());
    // The quorum's index also advances while a needed follower catches up and nothing commits.
    long index = state.commitIndex() < state.log.lastIndex() ? replicator.quorumMatchIndex() : -1;
    if (index != stalledIndex) {
      stalledIndex = index;
      stalledSince = state.now();
    }
    if (isOwnStateMachineLagging()) {
      laggingSince = Math.min(laggingSince, state.now() - lagNanos(state.applied()));
      if (hasApplyBacklog()) {
        briefUntil = state.now() + 2 * timeoutNanos;
      }
    } else if (state.now() > briefUntil) {
      // A slow state machine catches up with each batch, and then needs a timeout to lag again.
      laggingSince = NOT_LAGGING;
    }
    for (FollowerProgress peer : replicator.bySlot()) {
      if (peer != null) {
        ServingProblem problem = followerProblem(peer);
        peer.serving().record(problem, state.now());
        if (problem == ServingProblem.LOG_LAGGING && lagNanos(peer.matchIndex()) > timeoutNanos) {
          peer.serving().onSlowToStore(state.now());
        }
      }
    }
  }

  // ---- the definition

  /// Returns why a replica is not able to serve, or null if it is.
  @Nullable ServingProblem problem(Peer replica) {
    if (replica.equals(state.selfPeer())) {
      return ownProblem();
    }
    FollowerProgress peer = replicator.peer(replica);
    return peer == null ? ServingProblem.UNREACHABLE : followerProblem(peer);
  }

  private @Nullable ServingProblem followerProblem(FollowerProgress peer) {
    // The commit history cannot tell the age of a backlog from before the replication stream.
    long backlogEnd = Math.min(peer.streamStartIndex(), state.commitIndex());
    if (!peer.isAlive(state.now(), timeoutNanos) || state.connections.isLost(peer.peer())) {
      return ServingProblem.UNREACHABLE;
    } else if (peer.isDiskFull()) {
      return ServingProblem.DISK_FULL;
    } else if (peer.needsSnapshot(state.now())) {
      return ServingProblem.NEEDS_SNAPSHOT;
    } else if (peer.state() != FollowerProgress.State.REPLICATE
        || peer.matchIndex() < backlogEnd
        || lagNanos(peer.matchIndex()) > timeoutNanos) {
      return ServingProblem.LOG_LAGGING;
    } else if (lagsInApplying(peer.applied())) {
      return ServingProblem.APPLY_LAGGING;
    }
    return peer.applied() < Math.max(backlogEnd, Math.min(termStartIndex, state.commitIndex()))
        ? ServingProblem.CATCHING_UP
        : null;
  }

  private @Nullable ServingProblem ownProblem() {
    if (!state.disk.hasSpace()) {
      return ServingProblem.DISK_FULL;
    } else if (state.disk.isStalled(state.now())) {
      return ServingProblem.DISK_STALLED;
    } else if (lagNanos(state.disk.durableIndex()) > timeoutNanos) {
      // This is no reason to give way, because calls need not wait for this disk. But they would
      // wait for it once a follower stops, so the leader does not count as storing entries.
      return ServingProblem.LOG_LAGGING;
    } else if (isCommitStalled()) {
      return ServingProblem.COMMIT_STALLED;
    }
    return isOwnStateMachineLagging() ? ServingProblem.APPLY_LAGGING : null;
  }

  private boolean isOwnStateMachineLagging() {
    return state.isStateMachineOverloaded() || hasApplyBacklog();
  }

  /// Returns whether this leader lags by the measure that also applies to its followers.
  boolean hasApplyBacklog() {
    return lagsInApplying(state.applied());
  }

  private boolean lagsInApplying(long applied) {
    // One heartbeat announces a commit, and the reply to the next reports that it was applied.
    return lagNanos(applied) > timeoutNanos + 2 * state.config.heartbeatNanos();
  }

  private long lagNanos(long index) {
    return commits.nanosAbove(index, state.now());
  }

  /// Returns a sentence on the replica's ability to serve, for refusal messages.
  String describe(Peer replica) {
    ServingProblem problem = problem(replica);
    return "'"
        + replica.id()
        + "' "
        + (problem == null ? "is able to serve" : problem.description());
  }

  /// Returns why a follower should not be chosen to lead, for status reports and the balancer.
  @Nullable ServingProblem reportedProblem(Peer follower) {
    ServingProblem problem = problem(follower);
    return problem == null && declinesLeadership(follower)
        ? ServingProblem.DECLINES_LEADERSHIP
        : problem;
  }

  /// See [LeadershipWillingness]. Declining does not affect whether a follower is able.
  boolean declinesLeadership(Peer follower) {
    FollowerProgress peer = replicator.peer(follower);
    return peer != null && peer.declinesLeadership();
  }

  boolean isAble(Peer replica) {
    return problem(replica) == null;
  }

  boolean isReachable(Peer replica) {
    return problem(replica) != ServingProblem.UNREACHABLE;
  }

  boolean storesEntries(Peer replica) {
    ServingProblem problem = problem(replica);
    return problem == null || problem.storesEntries();
  }

  boolean mayTakeOver(Peer replica) {
    ServingProblem problem = problem(replica);
    return problem == null || problem.mayTakeOver();
  }

  // ---- the leader's own progress

  boolean isCommitStalled() {
    return isCommitStalledFor(REPORT_STALL_TIMEOUTS);
  }

  /// Returns whether replication has stood still for so long that the leader should step down.
  boolean cannotReplicate() {
    return isCommitStalledFor(GIVE_WAY_TIMEOUTS);
  }

  private boolean isCommitStalledFor(int timeouts) {
    return stalledIndex >= 0
        && state.now() - stalledSince >= timeouts * timeoutNanos
        && replicator.quorumMatchIndex() == stalledIndex
        && !replicator.quorumMayBeReceiving();
  }

  /// Returns whether the other voters store entries clearly sooner than this leader, and its calls
  /// wait for that. They do not wait for an entry that it has applied before storing it
  /// (durability.md rule O5). The commit index passes the leader's durable index only if a quorum
  /// without the leader has the entry. That quorum must still keep up, or a successor would wait
  /// for this disk too.
  ///
  /// The long queues of equally overloaded disks can differ by seconds. The lag must therefore also
  /// be more than twice the time that the quorum took, or leadership would rotate. It would also
  /// rotate if the disks take turns at being slow, so a follower that was slow recently does not
  /// count.
  boolean hasSlowerDiskThanQuorum() {
    long served = Math.max(state.disk.durableIndex(), state.applied());
    long sinceCommit = lagNanos(served);
    long untilCommit = appends.nanosAbove(served, state.now()) - sinceCommit;
    return sinceCommit > timeoutNanos * 3 / 2
        && sinceCommit > 2 * untilCommit
        && Quorum.isReached(state.members.effective(), this::isFollowerWithFastDisk);
  }

  private boolean isFollowerWithFastDisk(Peer voter) {
    FollowerProgress peer = replicator.peer(voter);
    return peer != null
        && storesEntries(voter)
        && !peer.serving().wasSlowToStoreSince(state.now() - SLOW_SPELL_TIMEOUTS * timeoutNanos);
  }

  /// Returns whether the leader's state machine has lagged for so long that the leader should step
  /// down. The duration counts and not the size of the backlog, which admission control limits.
  boolean cannotApply() {
    return isOwnStateMachineLagging()
        && laggingSince <= state.now() - GIVE_WAY_TIMEOUTS * timeoutNanos;
  }

  /// Returns whether the other voters might elect a leader and commit without this node. If not,
  /// stepping down would only end the reads that this leader still serves. An unreachable voter
  /// gets the benefit of the doubt, because the fault may be in this node's own network.
  boolean othersMightServe() {
    // A voter that receives the probe either stores it or reports a full disk. If it does neither,
    // this leader cannot deliver entries, and the voter's last report counts.
    boolean isProbeOverdue =
        spaceProbeIndex != NO_PROBE && state.now() - spaceProbeAt >= timeoutNanos / 2;
    return othersMightServe(isProbeOverdue ? 0 : spaceProbeIndex);
  }

  private boolean othersMightServe(long requiredIndex) {
    return hasPossibleSuccessor()
        && Quorum.isReached(
            state.members.effective(),
            voter -> !voter.equals(state.selfPeer()) && mightStoreEntries(voter, requiredIndex));
  }

  /// Appends a no-op shortly before a full leader would step down, because a follower notices a
  /// full disk only when it writes. Followers can store the entry even if this leader cannot.
  void maybeProbeForSpace(long replicatedTime) {
    if (spaceProbeIndex == NO_PROBE
        && !state.disk.hasSpace()
        && state.disk.isFailing(state.now() + 2 * state.config.heartbeatNanos())
        && !state.transfer.isInProgress()
        && othersMightServe(0)) {
      state.appendNoOp(replicatedTime);
      spaceProbeIndex = state.log.lastIndex();
      spaceProbeAt = state.now();
      replicator.sendToAll();
    }
  }

  void onSpaceAvailable() {
    spaceProbeIndex = NO_PROBE;
  }

  private boolean mightStoreEntries(Peer voter, long requiredIndex) {
    if (!state.disk.hasSpace() && mayBeFull(voter, requiredIndex)) {
      return false; // equal disks fill together
    }
    ServingProblem problem = problem(voter);
    return problem != ServingProblem.DISK_FULL && problem != ServingProblem.DISK_STALLED;
  }

  /// A voter proves that it has space by reporting so after it has stored `requiredIndex` and
  /// applied the committed entries, which may fill its database. If this leader cannot send it
  /// entries, its last report counts. A voter that connects but has never replied may be unable to
  /// store the term. If it does not even connect, this leader's own disk may block the handshake.
  private boolean mayBeFull(Peer voter, long requiredIndex) {
    FollowerProgress peer = replicator.peer(voter);
    if (peer == null || peer.isDiskFull()) {
      return true;
    } else if (peer.condition(state.now()) == null) {
      return state.now() - peer.silentSince() < DISCONNECTED_TIMEOUTS * timeoutNanos;
    } else if (!isReachable(voter) || peer.needsSnapshot(state.now())) {
      return false;
    }
    long commit = state.commitIndex();
    return peer.matchIndexAtReport() < requiredIndex
        || (peer.matchIndex() >= commit && peer.applied() < commit);
  }

  private boolean hasPossibleSuccessor() {
    for (Member member : state.members.effective().members()) {
      Peer peer = member.peer();
      if (peer != null
          && member.role().votes()
          && !peer.equals(state.selfPeer())
          && mayTakeOver(peer)) {
        return true;
      }
    }
    return false;
  }

  /// Returns whether every reachable quorum includes a voter that needs a snapshot. Commits would
  /// then wait as long under any other leader.
  boolean commitAwaitsSnapshot() {
    return !Quorum.isReached(
        state.members.effective(),
        voter -> isReachable(voter) && problem(voter) != ServingProblem.NEEDS_SNAPSHOT);
  }
}
