package io.bowline.raft.runtime.request;

import io.bowline.raft.runtime.observe.NodeObserver;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;

/// Measures the time from a leader's append to the local fsync and to the commit. It samples one
/// batch per replication round for the metrics, and times every traced proposal.
///
/// Owned by the Raft stage.
public final class CommitLatencyTracker {
  /// The maximum number of traced proposals that are timed at once, which bounds memory on a leader
  /// that cannot commit. The traces of further proposals lack the fsync and replication timings.
  private static final int MAX_TRACED = 4096;

  private final LongSupplier clock;
  private final NodeObserver observer;
  private final boolean tracing;
  private final ArrayDeque<ProposalTrace> undurable = new ArrayDeque<>();
  private final ArrayDeque<ProposalTrace> uncommitted = new ArrayDeque<>();

  /// The last index of the batch whose commit latency is being measured, or 0 if there is none.
  private long sampledIndex;

  private long sampleStartNanos;

  public CommitLatencyTracker(NodeObserver observer, LongSupplier clock, boolean tracing) {
    this.observer = observer;
    this.tracing = tracing;
    this.clock = clock;
  }

  public void onAppended(long firstIndex, List<? extends Proposal> proposals) {
    if (sampledIndex == 0) {
      sampledIndex = firstIndex + proposals.size() - 1;
      sampleStartNanos = clock.getAsLong();
    }
    for (int i = 0; tracing && i < proposals.size(); i++) {
      ProposalTrace trace = proposals.get(i).trace;
      if (trace != null && Math.max(undurable.size(), uncommitted.size()) < MAX_TRACED) {
        trace.onAppended(firstIndex + i, clock.getAsLong());
        undurable.add(trace);
        uncommitted.add(trace);
      }
    }
  }

  public void onDurable(long index) {
    completeStep(undurable, index, "fsync");
  }

  public void onCommitted(long index) {
    if (sampledIndex != 0 && sampledIndex <= index) {
      sampledIndex = 0;
      observer.recordCommitLatency(clock.getAsLong() - sampleStartNanos);
    }
    completeStep(uncommitted, index, "replicate");
  }

  private void completeStep(ArrayDeque<ProposalTrace> waiting, long index, String step) {
    while (!waiting.isEmpty() && waiting.element().index() <= index) {
      waiting.remove().completeStep(step, clock.getAsLong());
    }
  }

  /// Drops all measurements after a role change, because their entries may be overwritten.
  public void reset() {
    sampledIndex = 0;
    undurable.clear();
    uncommitted.clear();
  }
}
