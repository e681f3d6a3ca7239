package io.bowline.raft.runtime;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Predicate;

/**
 * Proposals that wait for the end of a hand-over (protocol 28): then they go on, or their callers
 * hear who leads now. Admission bounds their bytes, the hand-over their time. Raft stage.
 */
final class HeldProposals {
  private static final long MOST_BYTES_OF_A_TURN = 4 << 20;

  private final ArrayDeque<Proposal> held = new ArrayDeque<>();
  private boolean holds;

  void hold(boolean now) {
    holds = now;
  }

  boolean holds() {
    return holds;
  }

  /** Whether new ones must queue here, to keep their order. */
  boolean isInUse() {
    return holds || !held.isEmpty();
  }

  /** Takes those, and leaves there the ones that may go on now. */
  void pass(List<Proposal> proposals) {
    held.addAll(proposals);
    proposals.clear();
    for (long bytes = 0; !holds && !held.isEmpty() && bytes < MOST_BYTES_OF_A_TURN; ) {
      bytes += held.element().heldBytes();
      proposals.add(held.remove());
    }
  }

  /** Drops those that the test has ended; the next deadline, or Long.MAX_VALUE. */
  long expire(Predicate<Proposal> endsIfLate) {
    held.removeIf(endsIfLate);
    return held.stream().mapToLong(proposal -> proposal.deadlineNanos).min().orElse(Alarm.NEVER);
  }

  List<Proposal> takeAll() {
    List<Proposal> all = List.copyOf(held);
    held.clear();
    return all;
  }
}
