package io.bowline.raft.core;

import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.MembershipOutcome.Unknown;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Peer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Runs membership changes on the leader (§6). Changes run one at a time, and only after the leader
/// has committed an entry of its own term. A joint configuration is always completed, even if an
/// earlier leader started it.
///
/// [ReconfigurationPlanner] computes the entries; this class decides when to append them.
final class MembershipChangeDriver {
  private final CoreState state;
  private final Replicator replicator;
  private final ServingMonitor serving;
  private final long termStartIndex;

  /// The change for which callers are waiting, or null.
  private @Nullable PendingMembershipChange pendingChange;

  MembershipChangeDriver(
      CoreState state, Replicator replicator, ServingMonitor serving, long termStartIndex) {
    this.state = state;
    this.replicator = replicator;
    this.serving = serving;
    this.termStartIndex = termStartIndex;
  }

  // ---- requests

  /// Accepts a membership change unless a different one is pending. `round` is the number of the
  /// latest heartbeat; replies to a later one prove that this node was still the leader after the
  /// request arrived.
  void request(Input.ChangeMembers change, long round) {
    PendingMembershipChange running = pendingChange;
    if (running == null) {
      pendingChange = new PendingMembershipChange(state, change, round);
    } else if (!running.tryAddCaller(change, round)) {
      String message =
          running.request().changes() + " is in progress: wait for it to finish, or cancel it";
      state.emit(new Effect.MembersAnswered(change.ticket(), new Refused(Reason.RUNNING, message)));
    }
  }

  /// Cancels the pending membership change. It is too late for that once the joint configuration or
  /// the target membership is in the log.
  void cancel() {
    PendingMembershipChange pending = pendingChange;
    if (pending != null && !isDecided(pending)) {
      end(pending, refusal(pending, new Refused(Reason.CANCELLED, "the change was cancelled")));
    }
  }

  /// Reports progress or a timeout to each waiting caller. Called once per heartbeat interval.
  void checkDeadlines() {
    PendingMembershipChange pending = pendingChange;
    if (pending == null) {
      return;
    }
    MembershipOutcome timeoutOutcome =
        pending.isInLog() && (waitsForCommit() || isDecided(pending))
            ? unknown(pending, "the change is in the log but was not committed in time")
            : refusal(pending, pending.blockedBy());
    if (!pending.updateCallers(timeoutOutcome)) {
      end(pending, timeoutOutcome);
    }
  }

  /// Answers the callers when the leader steps down. A change already in the log has an unknown
  /// outcome.
  void end() {
    PendingMembershipChange pending = pendingChange;
    if (pending != null) {
      end(
          pending,
          pending.isInLog()
              ? unknown(pending, "the leader changed")
              : new Refused(Reason.NOT_LEADER, state.self() + " is no longer the leader"));
    }
  }

  private void end(PendingMembershipChange pending, MembershipOutcome outcome) {
    pendingChange = null;
    pending.end(outcome);
  }

  private static Unknown unknown(PendingMembershipChange pending, String why) {
    long readIndex = pending.request().readIndex();
    return new Unknown(
        readIndex,
        why
            + ": retry on the current leader with index "
            + readIndex
            + " as the membership index that the change is based on");
  }

  /// Returns the refusal to give the caller. If the change has already added its new nodes as
  /// learners, the message also warns that they remain in the group.
  private Refused refusal(PendingMembershipChange pending, Refused why) {
    return pending.isInLog()
        ? new Refused(
            why.reason(),
            why.message()
                + "; each intended voter is left as a learner: retry, or call removeLearner")
        : why;
  }

  /// Returns whether the change can no longer be abandoned, because its joint configuration or
  /// target membership is already in the log.
  private boolean isDecided(PendingMembershipChange pending) {
    return pending.isInLog()
        && (state.members.isJoint() || state.members.effective().origin().done());
  }

  // ---- steps

  /// Returns whether no change is requested or in progress.
  boolean isIdle() {
    return pendingChange == null && !waitsForCommit();
  }

  /// Returns whether a commit could allow the next step of a change.
  boolean waitsForCommit() {
    return !state.members.isEffectiveCommitted()
        || state.members.isJoint()
        || !hasCommittedInTerm();
  }

  /// Returns whether this leader has committed an entry of its own term, which must precede any
  /// change. Otherwise its change could compete with an uncommitted one from an earlier leader, and
  /// disjoint majorities could commit both (raft-dev, "bug in single-server membership changes").
  private boolean hasCommittedInTerm() {
    return state.commitIndex() >= termStartIndex;
  }

  /// Takes the next possible step of a change, and returns whether it appended an entry.
  boolean advance(long time) {
    if (!hasCommittedInTerm()) {
      return false;
    }
    PendingMembershipChange pending = pendingChange;
    if (state.members.isEffectiveCommitted() && !state.members.isJoint()) {
      return pending != null && step(pending, time);
    }
    if (pending != null && !pending.isInLog()) {
      end(
          pending,
          new Refused(Reason.RUNNING, describeRunningChange() + " is in progress: retry later"));
    }
    if (!state.members.isEffectiveCommitted() || !state.disk.hasSpace()) {
      return false; // retried on later commits and heartbeats
    }
    append(ReconfigurationPlanner.leaveJoint(state.members.effective(), nextIndex()), time);
    return true;
  }

  private String describeRunningChange() {
    List<String> changing =
        state.members.effective().members().stream()
            .filter(member -> member.role().isJoint())
            .map(member -> member.id() + " " + member.role())
            .toList();
    return "the change at index "
        + state.members.effectiveIndex()
        + (changing.isEmpty() ? "" : " " + changing);
  }

  /// Advances a change from a committed, non-joint membership. Returns whether it appended an
  /// entry.
  private boolean step(PendingMembershipChange pending, long time) {
    long index = state.members.effectiveIndex();
    Membership current = state.members.effective();
    ReconfigurationPlanner next =
        ReconfigurationPlanner.of(current, pending.request().changes(), this::connectedReplica);
    boolean isResuming = pending.isInLog();
    if (isResuming && current.origin().done()) {
      completeIfConfirmed(pending);
    } else if (!isResuming && pending.request().readIndex() != index) {
      if (next.isSatisfied()) {
        completeIfConfirmed(pending);
      } else {
        end(pending, new Conflict(index, current));
      }
    } else if (mayBegin(pending, next, isResuming)) {
      if (next.isSatisfied()) {
        completeIfConfirmed(pending);
      } else if (next.beginsWithLearners()
          || pending.request().force()
          || keepsGroupAvailable(pending, next)) {
        Origin origin = pending.nextStep(next.isOneStep());
        append(
            pending.request().allowsReturn()
                ? next.nextAllowingReturn(nextIndex(), origin)
                : next.next(nextIndex(), origin),
            time);
        return true;
      }
    }
    return false;
  }

  private void completeIfConfirmed(PendingMembershipChange pending) {
    if (pending.isConfirmed(replicator.quorumRound())) {
      end(pending, new Done(state.members.effectiveIndex(), state.members.effective()));
    } else {
      pending.markBlocked(
          new Refused(
              Reason.NO_QUORUM,
              "no majority has confirmed that " + state.self() + " is still the leader"));
    }
  }

  /// Returns the replica that is connected under a node ID, or null. Also returns null for a member
  /// that has stopped responding, because the node may since have restarted with a different data
  /// directory.
  private @Nullable ReplicaInfo connectedReplica(NodeId id) {
    ReplicaInfo replica = state.connections.connectedReplica(id);
    if (replica == null) {
      return null;
    }
    Peer peer = new Peer(id, replica.incarnation());
    return state.members.isMember(peer) && !replicator.isAlive(peer) ? null : replica;
  }

  /// Returns whether the change is valid and all new nodes are connected. If not, the change is
  /// refused or left waiting.
  private boolean mayBegin(
      PendingMembershipChange pending, ReconfigurationPlanner next, boolean isResuming) {
    Refused refused = next.refused();
    if (refused == null && !isResuming) {
      refused = next.redundancyRefusal();
    }
    if (refused == null && !next.isSatisfied() && !state.disk.hasSpace()) {
      refused = new Refused(Reason.DISK_FULL, "no disk space for the log or the database");
    }
    if (refused != null) {
      end(pending, refusal(pending, refused));
      return false;
    }
    List<ProspectiveMember> unconnected = next.nodesToConnect(isResuming);
    if (!unconnected.isEmpty()) {
      pending.connectTo(unconnected);
      ProspectiveMember first = unconnected.getFirst();
      pending.markBlocked(
          new Refused(
              Reason.NOT_REACHED,
              "cannot add '"
                  + first.id()
                  + "' at "
                  + first.address()
                  + ": no eligible replica responds. Check that the node is running at "
                  + "that address with that ID, belongs to this cluster, and is joining "
                  + "this group"));
      return false;
    }
    return passesTentativeCheck(pending, next.tentativeRefusal());
  }

  /// Returns true if no unresponsive member blocks the change, that is, if `tentativeRefusal` is
  /// null. Otherwise the change waits, because the member may be about to reply, and is refused
  /// after an election timeout.
  private boolean passesTentativeCheck(
      PendingMembershipChange pending, @Nullable Refused tentativeRefusal) {
    if (tentativeRefusal != null
        && pending.markBlocked(tentativeRefusal) >= state.config.electionTimeoutNanos()) {
      end(pending, refusal(pending, tentativeRefusal));
    }
    return tentativeRefusal == null;
  }

  /// Returns whether the group would stay available: the promoted learners must have caught up, and
  /// a majority of the new voters must be working (thesis §4.2.1).
  private boolean keepsGroupAvailable(
      PendingMembershipChange pending, ReconfigurationPlanner next) {
    Refused diverged = checkOutvoted(next);
    if (diverged != null) {
      end(pending, refusal(pending, diverged));
      return false;
    }
    List<FollowerProgress> lagging = new ArrayList<>();
    for (Peer promoted : next.promoted()) {
      FollowerProgress learner = replicator.peer(promoted);
      if (learner != null && !serving.isAble(promoted)) {
        lagging.add(learner);
      }
    }
    for (CatchUp learner : pending.trackCatchUp(lagging)) {
      boolean answers =
          lagging.stream()
              .map(FollowerProgress::peer)
              .anyMatch(peer -> peer.id().equals(learner.id()) && replicator.isAlive(peer));
      String lags =
          learner.id()
              + (answers ? "" : " does not answer and")
              + " has not caught up: it lags "
              + learner.lagEntries()
              + " entries after receiving "
              + learner.bytes()
              + " bytes";
      if (learner.bytes() > pending.request().withinBytes()) {
        end(
            pending,
            refusal(
                pending,
                new Refused(
                    Reason.NOT_CAUGHT_UP,
                    lags
                        + ", but only "
                        + pending.request().withinBytes()
                        + " were allowed for catching up")));
        return false;
      }
      pending.markBlocked(
          new Refused(Reason.NOT_CAUGHT_UP, lags + ": allow more time, or force the change"));
    }
    return lagging.isEmpty() && passesTentativeCheck(pending, checkNewQuorum(next));
  }

  /// Returns a refusal if the change promotes an outvoted learner, or leaves no majority of voters
  /// that serve clients (protocol.md rule 45).
  private @Nullable Refused checkOutvoted(ReconfigurationPlanner next) {
    List<Peer> outvoted = next.voters().stream().filter(this::isOutvoted).toList();
    if (next.isOneStep()
        || (2 * outvoted.size() < next.voters().size()
            && Collections.disjoint(outvoted, next.promoted()))) {
      return null;
    }
    return new Refused(
        Reason.DIVERGED,
        "the outvoted replicas "
            + outvoted.stream().map(Peer::id).toList()
            + " must not be promoted, or be half of the voters: replace them first, as"
            + " docs/operations/diverged.md describes");
  }

  private boolean isOutvoted(Peer member) {
    FollowerProgress follower = replicator.peer(member);
    return follower == null
        ? member.equals(state.selfPeer()) && state.isOutvoted()
        : state.isOutvoted(follower);
  }

  /// Returns a refusal unless a majority of the new voters stores entries and one of them can lead
  /// (thesis §4.2.2). A membership takes effect when it is appended, so one that cannot commit
  /// cannot be taken back either.
  private @Nullable Refused checkNewQuorum(ReconfigurationPlanner next) {
    List<Peer> voters = next.voters();
    boolean lacksLeader =
        !voters.contains(state.selfPeer())
            && serving.isAble(state.selfPeer())
            && voters.stream().noneMatch(serving::isAble);
    List<String> problems = new ArrayList<>();
    for (Peer voter : voters) {
      if (lacksLeader || !serving.storesEntries(voter)) {
        problems.add(serving.describe(voter));
      } else if (next.changesAddressOf(voter) && !voters.equals(List.of(state.selfPeer()))) {
        problems.add("'" + voter.id() + "' would be cut off if its new address were wrong");
      }
    }
    return voters.size() - problems.size() > voters.size() / 2
        ? null
        : new Refused(
            Reason.NO_QUORUM,
            "no working majority of the "
                + voters.size()
                + " new voters would remain ("
                + String.join(", ", problems)
                + "): restore the voters first, or force the change");
  }

  private long nextIndex() {
    return state.log.lastIndex() + 1;
  }

  private void append(Membership next, long time) {
    state.appendMembership(next, time);
    replicator.membersChanged();
  }

  /// Returns whether a membership in which this leader does not vote has committed (thesis §4.2.2).
  boolean leaderMustStepDown() {
    return !state.members.selfIsVoter()
        && state.members.isEffectiveCommitted()
        && hasCommittedInTerm();
  }
}
