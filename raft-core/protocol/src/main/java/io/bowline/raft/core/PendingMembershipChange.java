package io.bowline.raft.core;

import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Peer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// A requested membership change while the leader works on it: its callers, their deadlines, and
/// its progress. A change takes up to three entries: new learners, the joint configuration, and the
/// final configuration.
final class PendingMembershipChange {
  /// Limits how many retries of the same request can wait at once.
  private static final int MAX_CALLERS = 16;

  private record Caller(long ticket, long deadlineNanos) {}

  private final CoreState state;
  private final Input.ChangeMembers request;
  private final long hash;
  private final long beganAt;
  private final List<Caller> callers = new ArrayList<>();

  /// Bytes already sent to each learner when this change started waiting for it.
  private final Map<Peer, Long> sentBefore = new LinkedHashMap<>();

  private final List<ProspectiveMember> prospectiveMembers = new ArrayList<>();

  /// The number of the latest heartbeat when the most recent caller arrived. Only replies to a
  /// later heartbeat prove that this node was still the leader after that call.
  private long round;

  private boolean hasAppended;
  private List<CatchUp> progress = List.of();

  /// Why the change is currently blocked. A caller that times out receives this refusal.
  private Refused blockedBy =
      new Refused(Reason.NOT_READY, "the leader has just been elected: retry shortly");

  private long blockedSince;

  PendingMembershipChange(CoreState state, Input.ChangeMembers request, long round) {
    this.state = state;
    this.request = request;
    this.hash = hash(request.changes());
    this.beganAt = state.now();
    this.blockedSince = state.now();
    add(request, round);
  }

  /// Returns the FNV-1a hash of the changes' text form. Membership entries store it so that a
  /// leader can recognise a retried request. If a later release computed it differently, a retry
  /// across the upgrade would be reported as a conflict.
  private static long hash(List<MemberChange> changes) {
    String text = changes.toString();
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
    }
    return hash;
  }

  Input.ChangeMembers request() {
    return request;
  }

  // ---- callers

  /// Adds a caller that repeats this request. Returns false if the request differs or too many are
  /// waiting.
  boolean tryAddCaller(Input.ChangeMembers retry, long newestRound) {
    boolean isSame =
        retry.changes().equals(request.changes())
            && retry.force() == request.force()
            && (retry.readIndex() == request.readIndex()
                || (isStepOf(request.readIndex())
                    && retry.readIndex() >= origin().readIndex()
                    && retry.readIndex() <= state.members.effectiveIndex()));
    if (!isSame || callers.size() == MAX_CALLERS) {
      return false;
    }
    add(retry, newestRound);
    return true;
  }

  private void add(Input.ChangeMembers call, long newestRound) {
    callers.add(new Caller(call.ticket(), state.now() + call.withinNanos()));
    round = newestRound;
  }

  /// Answers callers that have timed out and sends progress to the rest. Returns whether any
  /// remain.
  boolean updateCallers(MembershipOutcome timeoutOutcome) {
    for (Caller caller : List.copyOf(callers)) {
      if (state.now() >= caller.deadlineNanos()) {
        callers.remove(caller);
        state.emit(new Effect.MembersAnswered(caller.ticket(), timeoutOutcome));
      } else {
        progress.forEach(learner -> state.emit(new Effect.CatchingUp(caller.ticket(), learner)));
      }
    }
    return !callers.isEmpty();
  }

  void end(MembershipOutcome outcome) {
    callers.forEach(caller -> state.emit(new Effect.MembersAnswered(caller.ticket(), outcome)));
    if (!prospectiveMembers.isEmpty()) {
      state.emit(new Effect.ConnectTo(List.of()));
    }
  }

  // ---- the change's log entries (protocol.md rule 23)

  /// Returns whether the newest membership in the log was appended for this change, by this leader
  /// or an earlier one.
  boolean isInLog() {
    return isStepOf(request.readIndex());
  }

  /// Returns whether the newest membership in the log was appended for this request. `readIndex` is
  /// the index of the membership that the caller last saw. If the caller had already seen an
  /// identical change finish, this is a new request rather than a retry, and the result is false.
  private boolean isStepOf(long readIndex) {
    Origin origin = origin();
    long index = state.members.effectiveIndex();
    return origin.wish() == hash
        && readIndex >= origin.readIndex()
        && (origin.done() ? readIndex < index : readIndex <= index);
  }

  private Origin origin() {
    return state.members.effective().origin();
  }

  /// Returns the tag that marks the next membership entry as a step of this change, so that a
  /// retried request can recognise it.
  Origin nextStep(boolean isLast) {
    hasAppended = true;
    progress = List.of();
    return new Origin(isInLog() ? origin().readIndex() : request.readIndex(), hash, isLast);
  }

  /// Returns whether leadership was confirmed after the request arrived, by an entry or a heartbeat
  /// round. A deposed leader could otherwise report success from a stale membership (thesis §6.4).
  boolean isConfirmed(long quorumRound) {
    return hasAppended || quorumRound > round;
  }

  // ---- waiting

  /// Records why the change is blocked, and returns for how many nanoseconds that reason has
  /// applied.
  long markBlocked(Refused why) {
    if (why.reason() != blockedBy.reason()) {
      blockedSince = state.now();
    }
    blockedBy = why;
    return state.now() - blockedSince;
  }

  Refused blockedBy() {
    return blockedBy;
  }

  /// Asks the runtime to connect to these nodes until the change ends.
  void connectTo(List<ProspectiveMember> nodes) {
    List<ProspectiveMember> more =
        nodes.stream().filter(node -> !prospectiveMembers.contains(node)).toList();
    if (!more.isEmpty()) {
      prospectiveMembers.addAll(more);
      state.emit(new Effect.ConnectTo(List.copyOf(prospectiveMembers)));
    }
  }

  /// Records and returns the progress of the learners for which the change is waiting.
  List<CatchUp> trackCatchUp(List<FollowerProgress> learners) {
    progress = learners.stream().map(this::catchUp).toList();
    return progress;
  }

  private CatchUp catchUp(FollowerProgress learner) {
    long bytes =
        learner.sentBytes() - sentBefore.computeIfAbsent(learner.peer(), _ -> learner.sentBytes());
    long rate = (long) (bytes * 1e9 / Math.max(1, state.now() - beganAt));
    long lag = state.log.lastIndex() - learner.caughtUpIndex();
    return new CatchUp(learner.peer().id(), bytes, learner.matchIndex(), lag, rate);
  }
}
