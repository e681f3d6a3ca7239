package io.bowline.raft.runtime.request;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SessionHeader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Holds proposals from their append until the log decides their outcome. They stay pending after
/// the leader steps down (protocol.md rule 15).
///
/// A proposal succeeds when its entry is applied. It is refused if an entry of a higher term is
/// applied first: every later leader has that entry, and no entry of a lower term can follow it
/// (Raft paper, section 5.4).
///
/// Shared by the Raft and apply stages, which take this object's lock per batch.
public final class PendingProposals {
  /// Appending a retry of a command above this size again could occupy a slow link for seconds.
  private static final int LARGE_COMMAND_BYTES = 64 << 10;

  /// Proposals that were appended together, at consecutive indexes.
  private static final class AppendedBatch {
    final EntryId first;
    final int count;
    final boolean hasLargeCommand;
    // The list is replaced, never modified, because the apply stage reads it without the lock.
    volatile List<? extends Proposal> proposals;
    // How many proposals, counted from the start of this batch, the node has finished processing.
    int settled;
    long minDeadlineNanos;
    // After the proposal objects have timed out and been discarded, the bytes that they still
    // count against the node's request limits.
    long discardedBytes;

    /// Whether the apply stage has started to read this batch's proposal list, which it does
    /// without the lock. From then on the list must be kept, even if all of its proposals time out.
    boolean isClaimed;

    AppendedBatch(EntryId first, List<? extends Proposal> proposals) {
      this.first = first;
      this.count = proposals.size();
      this.proposals = proposals;
      long earliest = Long.MAX_VALUE;
      boolean hasLarge = false;
      for (Proposal proposal : proposals) {
        earliest = Math.min(earliest, proposal.deadlineNanos);
        hasLarge |= isLargeCommand(proposal);
      }
      this.hasLargeCommand = hasLarge;
      this.minDeadlineNanos = earliest;
    }

    long last() {
      return first.index() + count - 1;
    }

    /// Adds the proposals that are past their deadline to `expired`. If no caller is waiting for
    /// this batch any more, frees the proposal objects and keeps only their number and size.
    void expire(long nowNanos, List<Proposal> expired) {
      boolean hasWaiters = false;
      long next = Long.MAX_VALUE;
      for (Proposal proposal : proposals) {
        if (proposal.isCompleted()) {
          continue;
        }
        if (proposal.deadlineNanos - nowNanos <= 0) {
          expired.add(proposal);
        } else {
          hasWaiters = true;
          next = Math.min(next, proposal.deadlineNanos);
        }
      }
      minDeadlineNanos = next;
      // The retry of a large command that timed out must still find the attempt to replace.
      if (!hasWaiters && !isClaimed && !hasLargeCommand) {
        discardProposals();
      }
    }

    private void discardProposals() {
      for (Proposal proposal : proposals.subList(settled, count)) {
        discardedBytes += proposal.heldBytes();
        // Stop counting the proposal towards its client's usage now. That cannot be done later,
        // because the proposal object is being discarded.
        proposal.releaseCharge();
      }
      proposals = List.of();
    }

    boolean isDiscarded() {
      return proposals.isEmpty();
    }
  }

  /// Ordered by term, and by index within a term.
  private final ArrayDeque<AppendedBatch> batches = new ArrayDeque<>();

  /// The last entry that the apply stage has matched with its proposal.
  private volatile EntryId lastClaimed = EntryId.ZERO;

  private volatile boolean isOutvoted;

  /// While the replica is outvoted, its replies may be wrong, so no proposal gets one.
  public void setOutvoted(boolean outvoted) {
    isOutvoted = outvoted;
  }

  long claimedIndex() {
    return lastClaimed.index();
  }

  /// Adds proposals that were appended at consecutive indexes from `first`.
  synchronized void add(EntryId first, List<? extends Proposal> proposals) {
    batches.add(new AppendedBatch(first, proposals));
  }

  static boolean isLargeCommand(Proposal proposal) {
    return proposal.payloadBytes() > LARGE_COMMAND_BYTES && proposal.session != null;
  }

  /// Lets the retry of a large command take the place of an earlier attempt, so that it gets the
  /// outcome of that attempt's entry. Returns the attempt, which the caller must complete and
  /// settle, or null if none was appended in this term and has yet to reach the apply stage.
  synchronized @Nullable Proposal replaceAttempt(Proposal retry, long term) {
    for (AppendedBatch batch : batches) {
      if (!batch.hasLargeCommand || batch.first.term() != term || lastClaimed.term() > term) {
        continue;
      }
      for (int i = batch.settled; i < batch.proposals.size(); i++) {
        if (batch.first.index() + i > lastClaimed.index()
            && isSameCommand(batch.proposals.get(i), retry)) {
          List<Proposal> replaced = new ArrayList<>(batch.proposals);
          Proposal attempt = replaced.set(i, retry);
          batch.proposals = replaced;
          batch.minDeadlineNanos = Math.min(batch.minDeadlineNanos, retry.deadlineNanos);
          return attempt;
        }
      }
    }
    return null;
  }

  private static boolean isSameCommand(Proposal first, Proposal second) {
    SessionHeader one = first.session;
    SessionHeader other = second.session;
    return one != null
        && other != null
        && one.session() == other.session()
        && one.sequence() == other.sequence()
        && one.key().equals(other.key());
  }

  synchronized boolean isEmpty() {
    return batches.isEmpty();
  }

  /// Matches committed entries with the proposals that this node appended. Returns an array with
  /// the proposal, if any, for each entry, or null if no pending proposal is affected. Proposals
  /// whose entries were overwritten by another leader are refused.
  public @Nullable Proposal @Nullable [] claim(EntryBatch committed, CompletionBatch outcomes) {
    EntryId last = committed.last();
    List<AppendedBatch> claimed = null;
    synchronized (this) {
      lastClaimed = last;
      for (AppendedBatch batch : batches) {
        if (!isSettledBy(batch, last)) {
          break;
        }
        if (!batch.isDiscarded()) {
          claimed = claimed == null ? new ArrayList<>() : claimed;
          claimed.add(batch);
          batch.isClaimed = true;
        }
      }
    }
    if (claimed == null) {
      return null;
    }
    @Nullable Proposal[] matched = matchToEntries(claimed, committed, outcomes);
    if (!isOutvoted) {
      return matched;
    }
    for (Proposal proposal : matched) {
      if (proposal != null) {
        outcomes.unknown(proposal, "this replica was outvoted, so it withholds the reply");
      }
    }
    return null;
  }

  /// Stops tracking the proposals that are known to be applied or overwritten, now that the entries
  /// up to `last` have been applied.
  public void onApplied(EntryId last, CompletionBatch outcomes) {
    List<List<? extends Proposal>> finished = new ArrayList<>(0);
    synchronized (this) {
      AppendedBatch head = batches.peek();
      while (head != null && isSettledBy(head, last)) {
        boolean partlyApplied = head.first.term() == last.term() && head.last() > last.index();
        int to = partlyApplied ? (int) (last.index() - head.first.index() + 1) : head.count;
        to = Math.max(to, head.settled); // a healed replica applies entries a second time
        if (!head.isDiscarded()) {
          finished.add(head.proposals.subList(head.settled, to));
        } else if (!partlyApplied) {
          outcomes.settle(head.count - head.settled, head.discardedBytes);
        }
        if (partlyApplied) {
          head.settled = head.isDiscarded() ? head.settled : to;
          break;
        }
        batches.remove();
        head = batches.peek();
      }
    }
    finished.forEach(proposals -> proposals.forEach(outcomes::settle));
  }

  /// Completes proposals after a snapshot is installed. The snapshot does not show which entries it
  /// contains, so proposals up to its index have an unknown outcome and are safe to retry only in a
  /// session. Proposals after it from an earlier term can never commit and are refused.
  public void onSnapshotRestored(EntryId last, CompletionBatch outcomes) {
    List<AppendedBatch> settled = new ArrayList<>();
    synchronized (this) {
      lastClaimed = last;
      for (AppendedBatch batch : batches) {
        if (isSettledBy(batch, last)) {
          settled.add(batch);
          batch.isClaimed = true;
        }
      }
    }
    for (AppendedBatch batch : settled) {
      for (int i = 0; i < batch.proposals.size(); i++) {
        if (batch.first.index() + i <= last.index()) {
          outcomes.unknown(
              batch.proposals.get(i),
              "a snapshot up to index "
                  + last.index()
                  + " replaced the entry before its outcome was known");
        } else if (batch.first.term() < last.term()) {
          outcomes.refused(batch.proposals.get(i), new Refusal.Overwritten());
        }
      }
    }
    onApplied(last, outcomes);
  }

  private static boolean isSettledBy(AppendedBatch batch, EntryId last) {
    return batch.first.term() < last.term()
        || (batch.first.term() == last.term() && batch.first.index() <= last.index());
  }

  private static @Nullable Proposal[] matchToEntries(
      List<AppendedBatch> claimed, EntryBatch committed, CompletionBatch outcomes) {
    @Nullable Proposal[] byPosition = new Proposal[committed.count()];
    for (AppendedBatch batch : claimed) {
      boolean termSuperseded = batch.first.term() < committed.last().term();
      long from = batch.first.index();
      for (int i = 0; i < batch.proposals.size(); i++) {
        long index = from + i;
        Proposal proposal = batch.proposals.get(i);
        boolean inBatch = index >= committed.firstIndex() && index <= committed.lastIndex();
        if (inBatch && committed.termAt(index) == batch.first.term()) {
          byPosition[(int) (index - committed.firstIndex())] = proposal;
        } else if (termSuperseded) {
          // An entry of a higher term has committed, so this proposal never can. Its index may
          // even precede this batch: a later leader may have committed an older term's entry there
          // (Raft paper, section 5.4.2), which left the proposal undecided until now.
          outcomes.refused(proposal, new Refusal.Overwritten());
        }
      }
    }
    return byPosition;
  }

  /// Completes expired proposals as unknown, and runs `onExpired` for each. Returns the next
  /// deadline, or `Long.MAX_VALUE`.
  long expire(long nowNanos, CompletionBatch outcomes, Consumer<Proposal> onExpired) {
    List<Proposal> expired = new ArrayList<>();
    long next = Long.MAX_VALUE;
    synchronized (this) {
      for (AppendedBatch batch : batches) {
        if (batch.minDeadlineNanos - nowNanos <= 0) {
          batch.expire(nowNanos, expired);
        }
        next = Math.min(next, batch.minDeadlineNanos);
      }
    }
    for (Proposal proposal : expired) {
      onExpired.accept(proposal);
      outcomes.unknown(
          proposal,
          "the deadline passed before the entry was known to be committed or overwritten");
    }
    return next;
  }

  /// Completes all proposals as unknown, because the node is stopping.
  void abandon(String reason, CompletionBatch outcomes) {
    List<AppendedBatch> left;
    synchronized (this) {
      left = new ArrayList<>(batches);
      batches.clear();
    }
    for (AppendedBatch batch : left) {
      for (Proposal proposal : batch.proposals) {
        outcomes.unknown(proposal, reason);
      }
    }
  }
}
