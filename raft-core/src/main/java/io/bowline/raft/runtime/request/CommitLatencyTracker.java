package io.bowline.raft.runtime.request;

import io.bowline.raft.runtime.observe.NodeObserver;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Measures the time from a leader's append to the local fsync and to the commit. It samples one
 * batch per replication round for the metrics, and times every traced proposal.
 *
 * <p>Owned by the Raft stage.
 */
public final class CommitLatencyTracker {
  /**
   * Bounds the queues of a leader that cannot commit. Further traces omit the fsync and replication
   * steps.
   */
  private static final int MOST_TRACED = 4096;

  private final LongSupplier clock;
  private final NodeObserver observer;
  private final boolean traces;
  private final ArrayDeque<ProposalTrace> undurable = new ArrayDeque<>();
  private final ArrayDeque<ProposalTrace> uncommitted = new ArrayDeque<>();

  /** The last index of the sampled batch, or 0 if there is none. */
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

  /** Drops all measurements after a role change, because their entries may be overwritten. */
  public void forget() {
    timed = 0;
    undurable.clear();
    uncommitted.clear();
  }
}
