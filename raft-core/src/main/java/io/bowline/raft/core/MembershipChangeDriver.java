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
 * A leader's part in changes of the membership (§6): one at a time, only behind a commit of its own
 * term, and each joint configuration, also one that an earlier leader left, is brought to its end.
 * {@link ReconfigurationPlanner} says what follows from a wish; this says when.
 */
final class MembershipChangeDriver {
  private final CoreState state;
  private final Replicator replicator;
  private final long firstOwnIndex;

  /** What somebody waits for; null if nobody does. */
  private @Nullable PendingMembershipChange wish;

  MembershipChangeDriver(CoreState state, Replicator replicator, long firstOwnIndex) {
    this.state = state;
    this.replicator = replicator;
    this.firstOwnIndex = firstOwnIndex;
  }

  // ---- callers

  /** Takes it, unless another one runs; {@code round} is the newest one that has begun. */
  void ask(Input.ChangeMembers change, long round) {
    PendingMembershipChange running = wish;
    if (running == null) {
      wish = new PendingMembershipChange(state, change, round);
    } else if (!running.joins(change, round)) {
      String message = running.asked().changes() + " is under way: wait for its end, or cancel it";
      state.ask(new Effect.MembersAnswered(change.ticket(), new Refused(Reason.RUNNING, message)));
    }
  }

  /** What is in the log is not taken back: such a wish goes on. */
  void cancel() {
    PendingMembershipChange open = wish;
    if (open != null && !isDecided(open)) {
      end(open, refusal(open, new Refused(Reason.CANCELLED, "it was cancelled")));
    }
  }

  /** With each heartbeat: callers hear how far it is, or that their time is over. */
  void timePassed() {
    PendingMembershipChange open = wish;
    if (open == null) {
      return;
    }
    MembershipOutcome ifLate =
        open.isUnderWay() && (waitsForCommit() || isDecided(open))
            ? unknown(open, "it is in the log and was not committed in time")
            : refusal(open, open.waitsFor());
    if (!open.isStillWanted(ifLate)) {
      end(open, ifLate);
    }
  }

  /** The term is over, and nobody here will see what becomes of it. */
  void end() {
    PendingMembershipChange open = wish;
    if (open != null) {
      end(
          open,
          open.isUnderWay()
              ? unknown(open, "the leader changed")
              : new Refused(Reason.NOT_LEADER, state.self() + " leads no longer"));
    }
  }

  private void end(PendingMembershipChange open, MembershipOutcome outcome) {
    wish = null;
    open.end(outcome);
  }

  private static Unknown unknown(PendingMembershipChange open, String why) {
    long readIndex = open.asked().readIndex();
    return new Unknown(readIndex, why + ": ask whoever leads again, with index " + readIndex);
  }

  /** One that has added its learners says so. */
  private Refused refusal(PendingMembershipChange open, Refused why) {
    return open.isUnderWay()
        ? new Refused(
            why.reason(),
            why.message()
                + "; who was to be a voter is left as a learner: ask again, or removeLearner")
        : why;
  }

  /** Whether it needs nothing more than commits. */
  private boolean isDecided(PendingMembershipChange open) {
    return open.isUnderWay()
        && (state.members.isJoint() || state.members.effective().origin().done());
  }

  // ---- steps

  /** Whether nobody waits for a change, and none is under way. */
  boolean rests() {
    return wish == null && !waitsForCommit();
  }

  /** Whether the next commit may be news here. */
  boolean waitsForCommit() {
    return !state.members.isSettled() || state.members.isJoint() || !isReady();
  }

  /**
   * Without the commit in the own term: a leader appends a change and is cut off. The next one,
   * elected by the old majority, appends another change. Both can be committed, by majorities that
   * have no member in common (raft-dev, "bug in single-server membership changes").
   */
  private boolean isReady() {
    return state.commitIndex() >= firstOwnIndex;
  }

  /** Does what can be done now; whether something was appended. */
  boolean goOn(long time) {
    if (!isReady()) {
      return false;
    }
    PendingMembershipChange open = wish;
    if (state.members.isSettled() && !state.members.isJoint()) {
      return open != null && step(open, time);
    }
    if (open != null && !open.isUnderWay()) {
      end(open, new Refused(Reason.RUNNING, running() + " is under way: ask again"));
    }
    if (!state.members.isSettled() || !state.disk.hasRoom()) {
      return false; // each later commit and heartbeat tries again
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

  /** The membership in force is committed, and not joint. */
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
              Reason.NO_QUORUM, "no majority has confirmed that " + state.self() + " still leads"));
    }
  }

  /** What a member said on a connection that has gone silent says nothing of who is there now. */
  private @Nullable ReplicaInfo met(NodeId id) {
    ReplicaInfo directory = state.streams.met(id);
    if (directory == null) {
      return null;
    }
    Peer peer = new Peer(id, directory.incarnation());
    return state.members.counts(peer) && !replicator.isAlive(peer) ? null : directory;
  }

  /** Whether nothing speaks against it, and all whom it adds were met; else it ends, or waits. */
  private boolean mayBegin(
      PendingMembershipChange open, ReconfigurationPlanner next, boolean goesOn) {
    Refused refused = next.refused();
    if (refused == null && !goesOn) {
      refused = next.mistake();
    }
    if (refused == null && !next.isTrue() && !state.disk.hasRoom()) {
      refused = new Refused(Reason.DISK_FULL, "no room for another segment of the log");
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
              "no directory that could be added answers as '"
                  + first.id()
                  + "' at "
                  + first.address()
                  + ": it must run there, in this cluster, and join this group"));
      return false;
    }
    return isBeyondDoubt(open, next.doubt());
  }

  /** Who has not answered may be about to: for an election timeout it is waited for. */
  private boolean isBeyondDoubt(PendingMembershipChange open, @Nullable Refused doubt) {
    if (doubt != null && open.waits(doubt) >= state.config.electionTimeoutNanos()) {
      end(open, refusal(open, doubt));
    }
    return doubt == null;
  }

  /** thesis §4.2.1: whether the group would go on serving. */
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
              + (answers ? "" : " does not answer, and")
              + " has not caught up: it lags "
              + learner.lagEntries()
              + " entries after "
              + learner.bytes()
              + " bytes";
      if (learner.bytes() > open.asked().withinBytes()) {
        end(
            open,
            refusal(
                open,
                new Refused(
                    Reason.NOT_CAUGHT_UP,
                    lags + ", and " + open.asked().withinBytes() + " were allowed")));
        return false;
      }
      open.waits(new Refused(Reason.NOT_CAUGHT_UP, lags + ": give it more time, or force it"));
    }
    return behind.isEmpty() && isBeyondDoubt(open, noQuorum(next.voters()));
  }

  /** thesis §4.2.2: a group that could commit nothing by its new majority. */
  private @Nullable Refused noQuorum(List<Peer> voters) {
    List<NodeId> silent =
        voters.stream().filter(peer -> !replicator.isAlive(peer)).map(Peer::id).toList();
    return voters.size() - silent.size() > voters.size() / 2
        ? null
        : new Refused(
            Reason.NO_QUORUM,
            "of "
                + voters.size()
                + " new voters "
                + silent
                + " have not answered lately: start them, or force it");
  }

  private long nextIndex() {
    return state.log.lastIndex() + 1;
  }

  private void append(Membership next, long time) {
    state.appendMembership(next, time);
    replicator.membersChanged();
  }

  /** thesis §4.2.2: it has committed a membership in which it does not vote. */
  boolean leavesTheLeader() {
    return !state.members.selfVotes() && state.members.isSettled() && isReady();
  }
}
