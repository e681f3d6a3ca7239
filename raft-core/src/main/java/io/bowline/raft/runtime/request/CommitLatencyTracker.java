package io.bowline.raft.runtime.request;

import io.bowline.raft.runtime.observe.NodeObserver;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Times a leader's entries from their append until they are durable here, and until they are
 * committed: one batch of each round trip for the metrics, and each proposal that is traced. Raft
 * stage.
 */
public final class CommitLatencyTracker {
  /** More traces than that lack these steps; a leader that reaches nobody commits none. */
  private static final int MOST_TRACED = 4096;

  private final LongSupplier clock;
  private final NodeObserver observer;
  private final boolean traces;
  private final ArrayDeque<ProposalTrace> undurable = new ArrayDeque<>();
  private final ArrayDeque<ProposalTrace> uncommitted = new ArrayDeque<>();

  /** The last index of the batch that is timed; 0 if none is. */
  private long timed;

  private long timedNanos;

  public CommitLatencyTracker(NodeObserver observer, LongSupplier clock, boolean traces) {
    this.observer = observer;
    this.traces = traces;
    this.clock = clock;
  }

  public void appended(long firstIndex, List<? extends Proposal> proposals) {
    if (timed == 0) {
      timed = firstIndex + proposals.size() - 1;
      timedNanos = clock.getAsLong();
    }
    for (int i = 0; traces && i < proposals.size(); i++) {
      ProposalTrace trace = proposals.get(i).trace;
      if (trace != null && Math.max(undurable.size(), uncommitted.size()) < MOST_TRACED) {
        trace.appended(firstIndex + i, clock.getAsLong());
        undurable.add(trace);
        uncommitted.add(trace);
      }
    }
  }

  public void durable(long index) {
    reached(undurable, index, "fsync");
  }

  public void committed(long index) {
    if (timed != 0 && timed <= index) {
      timed = 0;
      observer.recordCommitLatency(clock.getAsLong() - timedNanos);
    }
    reached(uncommitted, index, "replicate");
  }

  private void reached(ArrayDeque<ProposalTrace> waiting, long index, String step) {
    while (!waiting.isEmpty() && waiting.element().index() <= index) {
      waiting.remove().reached(step, clock.getAsLong());
    }
  }

  /** The role has changed: these indexes may become those of other entries. */
  public void forget() {
    timed = 0;
    undurable.clear();
    uncommitted.clear();
  }
}
