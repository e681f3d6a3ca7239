package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The calls of clients on the raft stage: gathered during a turn, so that all proposals of it are
 * one input and all reads another, and ended at its deadline, wherever it waits by then.
 */
final class Calls {
  private final PendingProposals pending;
  private final PendingReads reads;
  private final MemberReads memberReads;
  private final HeldProposals held;
  private final Consumer<Runnable> raftStage;
  private final ApplyPipeline apply;
  private final Admission admission;
  private final Refusals refusals;
  private final Outcomes outcomes;
  private final NodeMetrics metrics;
  private final Executor callbacks;
  private final NodeEnvironment environment;
  private final Alarm sweep;
  private final List<Query> queries = new ArrayList<>();
  private List<Proposal> proposals = new ArrayList<>();
  private long lastTicket;

  Calls(
      NodeEnvironment environment,
      SharedParts shared,
      ApplyPipeline apply,
      Consumer<Runnable> raftStage) {
    this.environment = environment;
    this.pending = shared.pending;
    this.reads = shared.reads;
    this.memberReads = shared.memberReads;
    this.held = shared.held;
    this.raftStage = raftStage;
    this.apply = apply;
    this.admission = shared.admission;
    this.refusals = shared.refusals;
    this.outcomes = shared.outcomes;
    this.metrics = shared.metrics;
    this.callbacks = environment.executor(NodeEnvironment.Stage.CALLBACK);
    this.sweep = new Alarm(environment, raftStage, this::sweep);
  }

  void add(Mailbox.Proposals more) {
    proposals.addAll(more.proposals());
  }

  void add(Mailbox.Queries more) {
    queries.addAll(more.queries());
  }

  // ---- proposals

  /** Those of this turn that are not out of time, under a ticket; null if there are none. */
  Brought.@Nullable Proposed proposed(long now) {
    if (held.isInUse()) {
      passHeld();
    }
    proposals.removeIf(proposal -> isLate(proposal, now));
    return proposals.isEmpty() ? null : new Brought.Proposed(++lastTicket, proposals);
  }

  private void passHeld() {
    proposals.forEach(proposal -> sweep.by(proposal.deadlineNanos));
    held.pass(proposals);
    if (held.isInUse() && !held.holds()) {
      raftStage.accept(() -> {}); // a turn for the rest
    }
  }

  private boolean isLate(Proposal proposal, long now) {
    if (proposal.deadlineNanos - now > 0) {
      return false;
    }
    outcomes.refused(proposal, new Refusal.TimedOut("it waited for the raft stage too long"));
    outcomes.settled(proposal);
    return true;
  }

  /** They have an index now, or were refused. */
  void decided(@Nullable Refusal refusal) {
    List<Proposal> decided = proposals;
    proposals = new ArrayList<>(); // those that have an index are kept as they are
    if (refusal != null) {
      refuse(decided, refusal);
      return;
    }
    metrics.add("bowline.proposals.appended.total", decided.size());
    for (Proposal proposal : decided) {
      sweep.by(proposal.deadlineNanos);
    }
  }

  private void refuse(List<? extends Proposal> refused, Refusal refusal) {
    metrics.add("bowline.proposals.refused.total", refused.size());
    for (Proposal proposal : refused) {
      outcomes.refused(proposal, refusal);
      outcomes.settled(proposal);
    }
  }

  // ---- reads

  boolean hasReads() {
    return !queries.isEmpty() || memberReads.wantsQuestion();
  }

  /** Those of this turn go to the core: all of one mode are one input. */
  void askReads(long now, Consumer<Input> core) {
    List<Query> byRound = new ArrayList<>(queries.size());
    List<Query> byLease = new ArrayList<>(0);
    int nearby = 0;
    int atLeast = 0;
    int atMostOld = 0;
    for (Query query : queries) {
      if (query instanceof Watch watch) {
        long within = watch.deadlineNanos - now;
        core.accept(new Input.Watch(ticket(List.of(watch)), watch.index, watch.reach, within));
      } else if (query.mode instanceof ReadMode.Linearizable) {
        byRound.add(query);
      } else if (query.mode instanceof ReadMode.Lease) {
        byLease.add(query);
      } else {
        memberReads.add(query, now);
        nearby++;
        atLeast += query.mode instanceof ReadMode.AtLeast ? 1 : 0;
        atMostOld += query.mode instanceof ReadMode.AtMostOld ? 1 : 0;
      }
    }
    count("linearizable", byRound.size());
    count("lease", byLease.size());
    count("any_member", nearby - atLeast - atMostOld);
    count("at_least", atLeast);
    count("at_most_old", atMostOld);
    if (!byLease.isEmpty()) {
      core.accept(new Input.LeaseRead(ticket(byLease), byLease.size()));
    }
    if (!byRound.isEmpty()) {
      core.accept(new Input.Read(ticket(byRound), byRound.size()));
    }
    if (memberReads.wantsQuestion()) {
      core.accept(memberReads.question(++lastTicket, now));
    }
  }

  private void count(String mode, int asked) {
    metrics.addIfAny("bowline.reads.total", "mode", mode, asked);
  }

  /** Under which they are about to wait for the core. */
  private long ticket(List<Query> asking) {
    reads.add(++lastTicket, asking);
    return lastTicket;
  }

  /** At the end of a turn: the log can be applied up to there. */
  void applicable(long index) {
    memberReads.applicable(index, apply);
  }

  /** They have been asked for, and end at their deadline if no answer does it. */
  void readsWait() {
    for (Query query : queries) {
      sweep.by(query.deadlineNanos);
    }
    queries.clear();
  }

  void refuseReads(Refusal refusal) {
    queries.forEach(query -> outcomes.dismiss(query, refusal));
    queries.clear();
  }

  // ---- all of them

  private void sweep() {
    long now = environment.nanoTime();
    long next = pending.expire(now, outcomes);
    next = Math.min(next, reads.expire(now, apply.lastApplied(), outcomes));
    next = Math.min(next, memberReads.expire(now, apply.lastApplied()));
    next = Math.min(next, held.expire(proposal -> isLate(proposal, now)));
    sweep.by(next);
  }

  /** At the end of a turn: tells all callers whose calls have ended. */
  void deliver() {
    outcomes.deliver(callbacks);
    admission.measure(metrics);
    refusals.measure(metrics);
  }

  /** The node ends: each call hears {@code because}, or {@code unknown} if it has an index. */
  void stop(Refusal because, String unknown) {
    sweep.cancel();
    pending.abandon(unknown, outcomes);
    refuse(proposals, because); // those of them that have an index are unknown already
    proposals.clear();
    refuse(held.takeAll(), because);
    held.hold(false);
    reads.refuseAll(because, outcomes);
    memberReads.refuseAll(because);
    refuseReads(because);
    outcomes.deliver(callbacks);
  }
}
