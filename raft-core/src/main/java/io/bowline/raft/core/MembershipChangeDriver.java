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
import io.bowline.raft.model.Peer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs membership changes on the leader (§6). Changes run one at a time, and only after the leader
 * has committed an entry of its own term. A joint configuration is always completed, even if an
 * earlier leader started it.
 *
 * <p>{@link ReconfigurationPlanner} computes the entries; this class decides when to append them.
 */
final class MembershipChangeDriver {
  private final CoreState state;
  private final Replicator replicator;
  private final long firstOwnIndex;

  /** The change for which callers are waiting, or null. */
  private @Nullable PendingMembershipChange wish;

  MembershipChangeDriver(CoreState state, Replicator replicator, long firstOwnIndex) {
    this.state = state;
    this.replicator = replicator;
    this.firstOwnIndex = firstOwnIndex;
  }

  // ---- requests

  /**
   * Accepts a change unless a different one is pending. {@code round} is the latest heartbeat
   * round.
   */
  void ask(Input.ChangeMembers change, long round) {
    PendingMembershipChange running = wish;
    if (running == null) {
      wish = new PendingMembershipChange(state, change, round);
    } else if (!running.joins(change, round)) {
      String message =
          running.asked().changes() + " is in progress: wait for it to finish, or cancel it";
      state.ask(new Effect.MembersAnswered(change.ticket(), new Refused(Reason.RUNNING, message)));
    }
  }

  /** Cancels the pending change, unless its joint or final entry is already in the log. */
  void cancel() {
    PendingMembershipChange open = wish;
    if (open != null && !isDecided(open)) {
      end(open, refusal(open, new Refused(Reason.CANCELLED, "the change was cancelled")));
    }
  }

  /** Reports progress or a timeout to each waiting caller. Called once per heartbeat interval. */
  void timePassed() {
    PendingMembershipChange open = wish;
    if (open == null) {
      return;
    }
    MembershipOutcome ifLate =
        open.isUnderWay() && (waitsForCommit() || isDecided(open))
            ? unknown(open, "the change is in the log but was not committed in time")
            : refusal(open, open.waitsFor());
    if (!open.isStillWanted(ifLate)) {
      end(open, ifLate);
    }
  }

  /**
   * Answers the callers when the leader steps down. A change already in the log has an unknown
   * outcome.
   */
  void end() {
    PendingMembershipChange open = wish;
    if (open != null) {
      end(
          open,
          open.isUnderWay()
              ? unknown(open, "the leader changed")
              : new Refused(Reason.NOT_LEADER, state.self() + " is no longer the leader"));
    }
  }

  private void end(PendingMembershipChange open, MembershipOutcome outcome) {
    wish = null;
    open.end(outcome);
  }

  private static Unknown unknown(PendingMembershipChange open, String why) {
    long readIndex = open.asked().readIndex();
    return new Unknown(readIndex, why + ": retry on the current leader with index " + readIndex);
  }

  /** Extends a refusal with a warning if the change has already added learners. */
  private Refused refusal(PendingMembershipChange open, Refused why) {
    return open.isUnderWay()
        ? new Refused(
            why.reason(),
            why.message()
                + "; each intended voter is left as a learner: retry, or call removeLearner")
        : why;
  }

  /**
   * Returns whether the change's joint or final entry is in the log, so that only commits remain.
   */
  private boolean isDecided(PendingMembershipChange open) {
    return open.isUnderWay()
        && (state.members.isJoint() || state.members.effective().origin().done());
  }

  // ---- steps

  /** Returns whether no change is requested or in progress. */
  boolean rests() {
    return wish == null && !waitsForCommit();
  }

  /** Returns whether a commit could allow the next step of a change. */
  boolean waitsForCommit() {
    return !state.members.isSettled() || state.members.isJoint() || !isReady();
  }

  /**
   * Returns whether this leader has committed an entry of its own term, which must precede any
   * change. Otherwise its change could compete with an uncommitted one from an earlier leader, and
   * disjoint majorities could commit both (raft-dev, "bug in single-server membership changes").
   */
  private boolean isReady() {
    return state.commitIndex() >= firstOwnIndex;
  }

  /** Takes the next possible step of a change, and returns whether it appended an entry. */
  boolean goOn(long time) {
    if (!isReady()) {
      return false;
    }
    PendingMembershipChange open = wish;
    if (state.members.isSettled() && !state.members.isJoint()) {
      return open != null && step(open, time);
    }
    if (open != null && !open.isUnderWay()) {
      end(open, new Refused(Reason.RUNNING, running() + " is in progress: retry later"));
    }
    if (!state.members.isSettled() || !state.disk.hasRoom()) {
      return false; // retried on later commits and heartbeats
    }
    append(ReconfigurationPlanner.finished(state.members.effective(), nextIndex()), time);
    return true;
  }

  private String running() {
    List<String> changing =
        state.members.effective().members().stream()
            .filter(member -> member.role().isJoint())
            .map(member -> member.id() + " " + member.role())
            .toList();
    return "the change at index "
        + state.members.effectiveIndex()
        + (changing.isEmpty() ? "" : " " + changing);
  }

  /**
   * Advances a change from a committed, non-joint membership. Returns whether it appended an entry.
   */
  private boolean step(PendingMembershipChange open, long time) {
    long index = state.members.effectiveIndex();
    Membership current = state.members.effective();
    ReconfigurationPlanner next =
        ReconfigurationPlanner.of(current, open.asked().changes(), this::met);
    boolean goesOn = open.isUnderWay();
    if (goesOn && current.origin().done()) {
      done(open);
    } else if (!goesOn && open.asked().readIndex() != index) {
      if (next.isTrue()) {
        done(open);
      } else {
        end(open, new Conflict(index, current));
      }
    } else if (mayBegin(open, next, goesOn)) {
      if (next.isTrue()) {
        done(open);
      } else if (next.beginsWithLearners() || open.asked().force() || isSafe(open, next)) {
        append(next.next(nextIndex(), open.nextStep(next.isOneStep())), time);
        return true;
      }
    }
    return false;
  }

  private void done(PendingMembershipChange open) {
    if (open.isConfirmed(replicator.agreedRound())) {
      end(open, new Done(state.members.effectiveIndex(), state.members.effective()));
    } else {
      open.waits(
          new Refused(
              Reason.NO_QUORUM,
              "no majority has confirmed that " + state.self() + " is still the leader"));
    }
  }

  /**
   * Returns the replica connected under an ID, or null. An unresponsive member counts as absent,
   * because another replica may have replaced it since its handshake.
   */
  private @Nullable ReplicaInfo met(NodeId id) {
    ReplicaInfo directory = state.streams.met(id);
    if (directory == null) {
      return null;
    }
    Peer peer = new Peer(id, directory.incarnation());
    return state.members.counts(peer) && !replicator.isAlive(peer) ? null : directory;
  }

  /**
   * Returns whether the change is valid and all new nodes are connected. If not, the change is
   * refused or left waiting.
   */
  private boolean mayBegin(
      PendingMembershipChange open, ReconfigurationPlanner next, boolean goesOn) {
    Refused refused = next.refused();
    if (refused == null && !goesOn) {
      refused = next.mistake();
    }
    if (refused == null && !next.isTrue() && !state.disk.hasRoom()) {
      refused = new Refused(Reason.DISK_FULL, "no disk space for another log segment");
    }
    if (refused != null) {
      end(open, refusal(open, refused));
      return false;
    }
    List<ProspectiveMember> sought = next.sought(goesOn);
    if (!sought.isEmpty()) {
      open.lookFor(sought);
      ProspectiveMember first = sought.get(0);
      open.waits(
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
    return isBeyondDoubt(open, next.doubt());
  }

  /**
   * Returns true if there is no tentative refusal. Such a refusal becomes final only after an
   * election timeout, because an unresponsive member may be about to reply.
   */
  private boolean isBeyondDoubt(PendingMembershipChange open, @Nullable Refused doubt) {
    if (doubt != null && open.waits(doubt) >= state.config.electionTimeoutNanos()) {
      end(open, refusal(open, doubt));
    }
    return doubt == null;
  }

  /**
   * Returns whether the group would stay available: the promoted learners must have caught up, and
   * a majority of the new voters must be responsive (thesis §4.2.1).
   */
  private boolean isSafe(PendingMembershipChange open, ReconfigurationPlanner next) {
    List<FollowerProgress> behind = new ArrayList<>();
    for (Peer promoted : next.promoted()) {
      FollowerProgress learner = replicator.peer(promoted);
      if (learner != null && !replicator.isCaughtUp(promoted)) {
        behind.add(learner);
      }
    }
    for (CatchUp learner : open.watch(behind)) {
      boolean answers =
          behind.stream()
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
      if (learner.bytes() > open.asked().withinBytes()) {
        end(
            open,
            refusal(
                open,
                new Refused(
                    Reason.NOT_CAUGHT_UP,
                    lags + ", but only " + open.asked().withinBytes() + " were allowed")));
        return false;
      }
      open.waits(
          new Refused(Reason.NOT_CAUGHT_UP, lags + ": allow more time, or force the change"));
    }
    return behind.isEmpty() && isBeyondDoubt(open, noQuorum(next.voters()));
  }

  /**
   * Returns a refusal if the responsive new voters are not a majority, otherwise null (thesis
   * §4.2.2).
   */
  private @Nullable Refused noQuorum(List<Peer> voters) {
    List<NodeId> silent =
        voters.stream().filter(peer -> !replicator.isAlive(peer)).map(Peer::id).toList();
    return voters.size() - silent.size() > voters.size() / 2
        ? null
        : new Refused(
            Reason.NO_QUORUM,
            silent
                + " of the "
                + voters.size()
                + " new voters have not responded recently: start them, or force the change");
  }

  private long nextIndex() {
    return state.log.lastIndex() + 1;
  }

  private void append(Membership next, long time) {
    state.appendMembership(next, time);
    replicator.membersChanged();
  }

  /**
   * Returns whether a membership in which this leader does not vote has committed (thesis §4.2.2).
   */
  boolean leavesTheLeader() {
    return !state.members.selfVotes() && state.members.isSettled() && isReady();
  }
}
