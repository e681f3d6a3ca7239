package io.bowline.raft.runtime.request;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Refusal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds proposals from their append until the log decides their outcome. They stay pending after
 * the leader steps down (protocol 15).
 *
 * <p>A proposal succeeds when its entry is applied. It is refused if an entry of a higher term is
 * applied first: every later leader has that entry, and no entry of a lower term can follow it
 * (Raft paper, section 5.4).
 *
 * <p>Shared by the Raft and apply stages, which take this object's lock per batch.
 */
public final class PendingProposals {
  /** Proposals that were appended together, at consecutive indexes. */
  private static final class Run {
    final EntryId first;
    final int count;
    List<? extends Proposal> proposals;
    int settled; // length of the settled prefix
    long minDeadlineNanos;
    long endedBytes; // size of the unsettled proposals, set when the list is discarded

    /**
     * Set once the apply stage reads the list without the lock. The list must then not be
     * discarded.
     */
    boolean isClaimed;

    Run(EntryId first, List<? extends Proposal> proposals) {
      this.first = first;
      this.count = proposals.size();
      this.proposals = proposals;
      long earliest = Long.MAX_VALUE;
      for (Proposal proposal : proposals) {
        earliest = Math.min(earliest, proposal.deadlineNanos);
      }
      this.minDeadlineNanos = earliest;
    }

    long last() {
      return first.index() + count - 1;
    }

    /**
     * Collects expired proposals. If no caller is still waiting, keeps only their count and size.
     */
    void expire(long nowNanos, List<Proposal> late) {
      boolean somebodyWaits = false;
      long next = Long.MAX_VALUE;
      for (Proposal proposal : proposals) {
        if (proposal.isEnded()) {
          continue;
        }
        if (proposal.deadlineNanos - nowNanos <= 0) {
          late.add(proposal);
        } else {
          somebodyWaits = true;
          next = Math.min(next, proposal.deadlineNanos);
        }
      }
      minDeadlineNanos = next;
      if (!somebodyWaits && !isClaimed) {
        forget();
      }
    }

    private void forget() {
      for (Proposal proposal : proposals.subList(settled, count)) {
        endedBytes += proposal.heldBytes();
        proposal.discharge(); // it will not be settled individually
      }
      proposals = List.of();
    }

    boolean isForgotten() {
      return proposals.isEmpty();
    }
  }

  /** Ordered by term, and by index within a term. */
  private final ArrayDeque<Run> runs = new ArrayDeque<>();

  /** Adds proposals that were appended at consecutive indexes from {@code first}. */
  synchronized void add(EntryId first, List<? extends Proposal> proposals) {
    runs.add(new Run(first, proposals));
  }

  synchronized boolean isEmpty() {
    return runs.isEmpty();
  }

  /**
   * Returns the local proposal for each position in the batch, and refuses overwritten proposals.
   * Returns null if the batch affects no pending proposal.
   */
  public @Nullable Proposal @Nullable [] claim(EntryBatch committed, CompletionBatch outcomes) {
    EntryId last = committed.last();
    List<Run> claimed = null;
    synchronized (this) {
      for (Run run : runs) {
        if (!isSettledBy(run, last)) {
          break;
        }
        if (!run.isForgotten()) {
          claimed = claimed == null ? new ArrayList<>() : claimed;
          claimed.add(run);
          run.isClaimed = true;
        }
      }
    }
    return claimed == null ? null : assign(claimed, committed, outcomes);
  }

  /**
   * Settles and removes the proposals whose outcome is decided by the entries up to {@code last}.
   */
  public void applied(EntryId last, CompletionBatch outcomes) {
    List<Proposal> over = new ArrayList<>();
    synchronized (this) {
      Run head = runs.peek();
      while (head != null && isSettledBy(head, last)) {
        boolean restIsToCome = head.first.term() == last.term() && head.last() > last.index();
        int to = restIsToCome ? (int) (last.index() - head.first.index() + 1) : head.count;
        if (!head.isForgotten()) {
          over.addAll(head.proposals.subList(head.settled, to));
        } else if (!restIsToCome) {
          outcomes.settled(head.count - head.settled, head.endedBytes);
        }
        if (restIsToCome) {
          head.settled = head.isForgotten() ? head.settled : to;
          break;
        }
        runs.remove();
        head = runs.peek();
      }
    }
    over.forEach(outcomes::settled);
  }

  /**
   * Completes proposals after a snapshot is installed. The snapshot does not show which entries it
   * contains, so proposals up to its index have an unknown outcome and are safe to retry only in a
   * session. Proposals after it from an earlier term can never commit and are refused.
   */
  public void covered(EntryId last, CompletionBatch outcomes) {
    List<Run> settled = new ArrayList<>();
    synchronized (this) {
      for (Run run : runs) {
        if (isSettledBy(run, last)) {
          settled.add(run);
          run.isClaimed = true;
        }
      }
    }
    for (Run run : settled) {
      for (int i = 0; i < run.proposals.size(); i++) {
        if (run.first.index() + i <= last.index()) {
          outcomes.unknown(
              run.proposals.get(i),
              "a snapshot up to index "
                  + last.index()
                  + " replaced the entry before its outcome was known");
        } else if (run.first.term() < last.term()) {
          outcomes.refused(run.proposals.get(i), new Refusal.Overwritten());
        }
      }
    }
    applied(last, outcomes);
  }

  private static boolean isSettledBy(Run run, EntryId last) {
    return run.first.term() < last.term()
        || (run.first.term() == last.term() && run.first.index() <= last.index());
  }

  private static @Nullable Proposal[] assign(
      List<Run> claimed, EntryBatch committed, CompletionBatch outcomes) {
    @Nullable Proposal[] owners = new Proposal[committed.count()];
    for (Run run : claimed) {
      boolean wholeTermIsPast = run.first.term() < committed.last().term();
      long from = run.first.index();
      for (int i = 0; i < run.proposals.size(); i++) {
        long index = from + i;
        Proposal proposal = run.proposals.get(i);
        boolean here = index >= committed.firstIndex() && index <= committed.lastIndex();
        if (here && committed.termAt(index) == run.first.term()) {
          owners[(int) (index - committed.firstIndex())] = proposal;
        } else if (wholeTermIsPast) {
          // This includes indexes before this batch. A later leader may have committed entries of
          // an older term there (Raft paper, section 5.4.2), which left this proposal undecided
          // until now.
          outcomes.refused(proposal, new Refusal.Overwritten());
        }
      }
    }
    return owners;
  }

  /**
   * Completes expired proposals as unknown. Returns the next deadline, or {@code Long.MAX_VALUE}.
   */
  long expire(long nowNanos, CompletionBatch outcomes) {
    List<Proposal> late = new ArrayList<>();
    long next = Long.MAX_VALUE;
    synchronized (this) {
      for (Run run : runs) {
        if (run.minDeadlineNanos - nowNanos <= 0) {
          run.expire(nowNanos, late);
        }
        next = Math.min(next, run.minDeadlineNanos);
      }
    }
    for (Proposal proposal : late) {
      outcomes.unknown(
          proposal,
          "the deadline passed before the entry was known to be committed or overwritten");
    }
    return next;
  }

  /** Completes all proposals as unknown, because the node is stopping. */
  void abandon(String reason, CompletionBatch outcomes) {
    List<Run> left;
    synchronized (this) {
      left = new ArrayList<>(runs);
      runs.clear();
    }
    for (Run run : left) {
      for (Proposal proposal : run.proposals) {
        outcomes.unknown(proposal, reason);
      }
    }
  }
}
