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

/**
 * An operator's change of the membership while a leader works on it: who waits for it and how long,
 * and what was said of it so far. It may take three entries: learners, a joint configuration, its
 * end.
 */
final class PendingMembershipChange {
  /** An answer that is lost is asked for again, but not without end. */
  private static final int MOST_CALLERS = 16;

  private record Caller(long ticket, long deadlineNanos) {}

  private final CoreState state;
  private final Input.ChangeMembers asked;
  private final long hash;
  private final long beganAt;
  private final List<Caller> callers = new ArrayList<>();

  /** What each learner had been sent when this wish began to wait for it. */
  private final Map<Peer, Long> sentBefore = new LinkedHashMap<>();

  private final List<ProspectiveMember> sought = new ArrayList<>();

  /** The newest round that had begun when a caller came. */
  private long round;

  private boolean hasAppended;
  private List<CatchUp> progress = List.of();

  /** Why it is not done yet: what a caller hears whose time is over. */
  private Refused waitsFor =
      new Refused(Reason.NOT_READY, "the leader has just been elected: ask again");

  private long waitsSince;

  PendingMembershipChange(CoreState state, Input.ChangeMembers asked, long round) {
    this.state = state;
    this.asked = asked;
    this.hash = hash(asked.changes());
    this.beganAt = state.now();
    this.waitsSince = state.now();
    add(asked, round);
  }

  /** FNV-1a of its text. If another version hashes otherwise, a repetition ends as a conflict. */
  private static long hash(List<MemberChange> changes) {
    String text = changes.toString();
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
    }
    return hash;
  }

  Input.ChangeMembers asked() {
    return asked;
  }

  // ---- who waits

  /** The same wish again waits with the first one; whether it is the same. */
  boolean joins(Input.ChangeMembers again, long newestRound) {
    boolean isSame =
        again.changes().equals(asked.changes())
            && again.force() == asked.force()
            && (again.readIndex() == asked.readIndex()
                || (isStepOf(asked.readIndex())
                    && again.readIndex() >= origin().readIndex()
                    && again.readIndex() <= state.members.effectiveIndex()));
    if (!isSame || callers.size() == MOST_CALLERS) {
      return false;
    }
    add(again, newestRound);
    return true;
  }

  private void add(Input.ChangeMembers call, long newestRound) {
    callers.add(new Caller(call.ticket(), state.now() + call.withinNanos()));
    round = newestRound;
  }

  /** Tells those whose time is over, and the others how far it is; whether anybody still waits. */
  boolean isStillWanted(MembershipOutcome ifLate) {
    for (Caller caller : List.copyOf(callers)) {
      if (state.now() >= caller.deadlineNanos()) {
        callers.remove(caller);
        state.ask(new Effect.MembersAnswered(caller.ticket(), ifLate));
      } else {
        progress.forEach(learner -> state.ask(new Effect.CatchingUp(caller.ticket(), learner)));
      }
    }
    return !callers.isEmpty();
  }

  void end(MembershipOutcome outcome) {
    callers.forEach(caller -> state.ask(new Effect.MembersAnswered(caller.ticket(), outcome)));
    if (!sought.isEmpty()) {
      state.ask(new Effect.LookFor(List.of()));
    }
  }

  // ---- its steps in the log (protocol 23)

  /** Whether the membership in force is a step of this wish, by whichever leader. */
  boolean isUnderWay() {
    return isStepOf(asked.readIndex());
  }

  /** A caller that has read the last step of a wish, and has the same one, wants it once more. */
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

  /** Of a step that this leader appends now. */
  Origin nextStep(boolean isLast) {
    hasAppended = true;
    progress = List.of();
    return new Origin(isUnderWay() ? origin().readIndex() : asked.readIndex(), hash, isLast);
  }

  /**
   * Whether this node is known to have led since the wish came: one that was replaced does not know
   * what is true by now (thesis §6.4).
   */
  boolean isConfirmed(long agreedRound) {
    return hasAppended || agreedRound > round;
  }

  // ---- what it waits for

  /** Notes why it waits; says for how long it has waited for such a thing. */
  long waits(Refused why) {
    if (why.reason() != waitsFor.reason()) {
      waitsSince = state.now();
    }
    waitsFor = why;
    return state.now() - waitsSince;
  }

  Refused waitsFor() {
    return waitsFor;
  }

  /** They are dialled until the wish ends. */
  void lookFor(List<ProspectiveMember> nodes) {
    List<ProspectiveMember> more = nodes.stream().filter(node -> !sought.contains(node)).toList();
    if (!more.isEmpty()) {
      sought.addAll(more);
      state.ask(new Effect.LookFor(List.copyOf(sought)));
    }
  }

  /** It waits for these learners; how far each is. */
  List<CatchUp> watch(List<FollowerProgress> learners) {
    progress = learners.stream().map(this::catchUp).toList();
    return progress;
  }

  private CatchUp catchUp(FollowerProgress learner) {
    long bytes =
        learner.sentBytes()
            - sentBefore.computeIfAbsent(learner.peer(), peer -> learner.sentBytes());
    long rate = (long) (bytes * 1e9 / Math.max(1, state.now() - beganAt));
    long lag = state.log.lastIndex() - learner.reached();
    return new CatchUp(learner.peer().id(), bytes, learner.matchIndex(), lag, rate);
  }
}
