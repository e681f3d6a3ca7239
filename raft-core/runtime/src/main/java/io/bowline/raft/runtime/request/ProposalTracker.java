package io.bowline.raft.runtime.request;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.observe.NodeMetrics;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Tracks proposals from the mailbox until their outcome is known.
///
/// The proposals of one loop iteration become a single core input. Once appended they move to
/// [PendingProposals], where the apply stage completes them. They stay there after the leader steps
/// down, because their entries may still commit.
///
/// During a leadership transfer new proposals are deferred instead of refused (protocol.md rule
/// 28). Afterwards they are appended, or refused with a redirect to the new leader.
/// [AdmissionControl] bounds their number and size.
///
/// On a busy host, proposals may also wait for the previous batch; see [ProposalBatcher]. After
/// many have expired, [QueueTimeLimit] refuses those that would wait too long.
///
/// Owned by the Raft stage. Not thread-safe.
public final class ProposalTracker {
  /// The maximum bytes of proposals that one event loop iteration submits from those held back
  /// during a leadership transfer.
  private static final long MAX_RESUMED_BYTES = 4 << 20;

  /// A batch of proposals, and the input that asks the Raft core to append them.
  public record Batch(Input.Propose input, List<Proposal> proposals) {}

  private final PendingProposals pending;
  private final CompletionBatch outcomes;
  private final LongSupplier tickets;
  private final DeadlineTimer deadlines;
  private final NodeMetrics metrics;
  private final Runnable requestIteration;
  private final ProposalBatcher batcher;
  private final ArrayDeque<Proposal> deferred = new ArrayDeque<>();
  private final QueueTimeLimit timeLimit = new QueueTimeLimit();

  /// The proposals to be submitted as the next batch.
  private List<Proposal> collected = new ArrayList<>();

  private boolean transferring;
  private boolean awaitsDate;
  private long commitIndex;

  /// The term in which this node leads and has appended proposals, or 0.
  private long appendedTerm;

  /// The node's current term.
  private long term;

  /// When the current batch was handed to the core.
  private long submittedNanos;

  /// Creates the tracker. The `deadlines` timer must call [#expire] when it fires.
  public ProposalTracker(
      PendingProposals pending,
      CompletionBatch outcomes,
      LongSupplier tickets,
      DeadlineTimer deadlines,
      NodeMetrics metrics,
      ProposalBatcher batcher,
      Runnable requestIteration) {
    this.batcher = batcher;
    this.pending = pending;
    this.outcomes = outcomes;
    this.tickets = tickets;
    this.deadlines = deadlines;
    this.metrics = metrics;
    this.requestIteration = requestIteration;
  }

  public void add(List<? extends Proposal> proposals) {
    if (awaitsDate && proposals.size() == 1 && isCorrection(proposals.getFirst())) {
      deadlines.fireBy(proposals.getFirst().deadlineNanos);
      deferred.addFirst(proposals.getFirst());
      return;
    }
    for (int i = 0; i < proposals.size(); i++) {
      collected.add(proposals.get(i)); // addAll would copy the list first
    }
    batcher.onRequest(proposals.size());
  }

  private boolean isCorrection(Proposal proposal) {
    return proposal.correctsDate && proposal.requiredTerm == term;
  }

  /// Starts or stops deferring proposals until this term's correction of the date is appended. The
  /// correction overtakes them, because a command before it would have no date (protocol.md rule
  /// 46).
  public void setAwaitingDate(boolean awaits) {
    awaitsDate = awaits;
    if (!awaits && !deferred.isEmpty()) {
      requestIteration.run();
    }
  }

  public int unsubmitted() {
    return collected.size();
  }

  /// Ends the rounds that have committed, and returns how long the unsubmitted calls may wait.
  public long maxLingerNanos(long now) {
    batcher.advance(commitIndex, now);
    return collected.isEmpty() ? 0 : batcher.maxLingerNanos();
  }

  /// The proposals to submit now, or null. [#onBatchStepped] must follow each batch.
  public @Nullable Batch nextBatch(long now) {
    batcher.advance(commitIndex, now);
    if (transferring || awaitsDate || !deferred.isEmpty()) {
      deferOrResume();
    }
    timeLimit.beginBatch(pending.claimedIndex(), now);
    collected.removeIf(proposal ->
        refuseIfExpired(proposal, now)
            || refuseIfTermEnded(proposal)
            || joinEarlierAttempt(proposal)
            || refuseIfTooLate(proposal, now));
    if (collected.isEmpty()) {
      return null;
    }
    long bytes = 0;
    for (Proposal proposal : collected) {
      bytes += proposal.payloadBytes();
    }
    if (batcher.shouldHold(collected.size(), bytes, now)) {
      for (Proposal held : collected) {
        deadlines.fireBy(held.deadlineNanos);
      }
      return null;
    }
    submittedNanos = now;
    return new Batch(new Input.Propose(tickets.getAsLong(), collected.size(), bytes), collected);
  }

  /// Returns whether the proposal is the retry of a large command, and now waits for the entry of
  /// an earlier attempt. On a slow link, a client retries several times before that entry commits,
  /// and each copy would delay all later entries as long again (protocol.md rule 35).
  private boolean joinEarlierAttempt(Proposal retry) {
    Proposal attempt =
        PendingProposals.isLargeCommand(retry) ? pending.replaceAttempt(retry, appendedTerm) : null;
    if (attempt == null) {
      return false;
    }
    var _ = retry.takePayload();
    retry.timeLeftNanos = attempt.timeLeftNanos;
    deadlines.fireBy(retry.deadlineNanos);
    outcomes.unknown(attempt, "a retry of this command receives its outcome");
    outcomes.settle(attempt);
    return true;
  }

  /// Holds proposals back during a leadership transfer or a wait for the date, and releases them
  /// afterwards. New proposals queue after the held ones even then, so that their order is
  /// preserved.
  private void deferOrResume() {
    collected.forEach(proposal -> deadlines.fireBy(proposal.deadlineNanos));
    deferred.addAll(collected);
    collected.clear();
    if (transferring) {
      return;
    }
    long bytes = 0;
    while (mayResume() && bytes < MAX_RESUMED_BYTES) {
      bytes += deferred.element().heldBytes();
      collected.add(deferred.remove());
    }
    if (mayResume()) {
      requestIteration.run();
    }
  }

  private boolean mayResume() {
    return !deferred.isEmpty() && (!awaitsDate || isCorrection(deferred.element()));
  }

  /// Records that the core appended the proposals at consecutive indexes from `first`.
  public void onAppended(EntryId first, List<? extends Proposal> proposals) {
    pending.add(first, proposals);
    if (awaitsDate) {
      setAwaitingDate(false); // only the correction can have passed
    }
    appendedTerm = first.term();
    timeLimit.onAppended(first.index() + proposals.size() - 1, submittedNanos);
    batcher.onAppended(first.index() + proposals.size() - 1, submittedNanos);
  }

  public void setCommitIndex(long index) {
    commitIndex = index;
  }

  /// Stops holding proposals back for a batch that this node may never see committed.
  public void onRoleChanged(long currentTerm) {
    term = currentTerm;
    appendedTerm = 0;
    timeLimit.onRoleChanged();
    batcher.reset();
    if (!collected.isEmpty()) {
      requestIteration.run();
    }
  }

  /// Finishes the current batch. `refusal` is null if the core appended it.
  public void onBatchStepped(@Nullable Refusal refusal) {
    List<Proposal> batch = collected;
    // Start a new list instead of clearing this one, because PendingProposals still refers to it.
    collected = new ArrayList<>();
    if (refusal != null) {
      refuse(batch, refusal);
      return;
    }
    metrics.countAppendedProposals(batch.size());
    for (Proposal proposal : batch) {
      deadlines.fireBy(proposal.deadlineNanos);
    }
  }

  public void setTransferring(boolean inProgress) {
    transferring = inProgress;
    if (!inProgress) {
      // The next event loop iteration submits the proposals held back during the leadership
      // transfer.
      requestIteration.run();
    }
  }

  /// Whether a leadership transfer is in progress, or proposals are still to be submitted.
  public boolean isDeferring() {
    return transferring || !deferred.isEmpty() || !collected.isEmpty();
  }

  /// Whether any appended proposal has yet to be applied or overwritten.
  public boolean hasPending() {
    return !pending.isEmpty();
  }

  /// Completes expired proposals. Returns the next deadline, or [DeadlineTimer#NEVER].
  public long expire(long now) {
    long next = pending.expire(now, outcomes, late -> timeLimit.onExpired(late, now));
    deferred.removeIf(proposal -> refuseIfExpired(proposal, now));
    for (Proposal proposal : deferred) {
      next = Math.min(next, proposal.deadlineNanos);
    }
    return next;
  }

  private boolean refuseIfExpired(Proposal proposal, long now) {
    if (proposal.deadlineNanos - now > 0) {
      return false;
    }
    outcomes.refused(
        proposal, new Refusal.TimedOut("the proposal timed out before it was appended"));
    outcomes.settle(proposal);
    return true;
  }

  private boolean refuseIfTooLate(Proposal proposal, long now) {
    Refusal refusal = timeLimit.admit(proposal, now);
    if (refusal == null) {
      return false;
    }
    refuse(List.of(proposal), refusal);
    return true;
  }

  /// Refuses a leader task's proposal after its term. The check comes last before the append,
  /// because the node can lose and regain the leadership while a proposal is queued or deferred
  /// (protocol.md rule 42).
  private boolean refuseIfTermEnded(Proposal proposal) {
    if (proposal.requiredTerm == 0 || proposal.requiredTerm == term) {
      return false;
    }
    refuse(List.of(proposal), new Refusal.NotLeader());
    return true;
  }

  private void refuse(Collection<Proposal> proposals, Refusal refusal) {
    metrics.countRefusedProposals(proposals.size());
    for (Proposal proposal : proposals) {
      outcomes.refused(proposal, refusal);
      outcomes.settle(proposal);
    }
  }

  /// Completes appended proposals as unknown and refuses all others.
  public void stop(Refusal refusal, String unknownOutcome) {
    // Report the appended proposals as unknown before refusing the rest. After an exception, an
    // appended proposal may still be in the list of unsubmitted ones, and it must not be refused
    // because it could still commit.
    pending.abandon(unknownOutcome, outcomes);
    refuse(collected, refusal);
    collected.clear();
    refuse(deferred, refusal);
    deferred.clear();
    batcher.reset();
    transferring = false;
    awaitsDate = false;
  }
}
