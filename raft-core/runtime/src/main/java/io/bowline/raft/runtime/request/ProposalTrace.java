package io.bowline.raft.runtime.request;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The timings of one traced proposal. The Raft and apply stages record their steps under this
/// object's lock, and the tracer receives them when the proposal completes.
public final class ProposalTrace {
  private final TraceContext parent;
  private final long arrivedNanos;
  private final List<Tracer.Step> steps = new ArrayList<>(3);
  private long index;
  private long appendedNanos;

  ProposalTrace(TraceContext parent, long nowNanos) {
    this.parent = parent;
    this.arrivedNanos = nowNanos;
  }

  TraceContext parent() {
    return parent;
  }

  synchronized void onAppended(long at, long nowNanos) {
    index = at;
    appendedNanos = nowNanos;
  }

  synchronized long index() {
    return index;
  }

  /// Records the end of a traced step, such as the fsync or replication. Its duration is measured
  /// from when the entry was appended.
  synchronized void completeStep(String step, long nowNanos) {
    steps.add(new Tracer.Step(step, appendedNanos - arrivedNanos, nowNanos - arrivedNanos));
  }

  public synchronized void onApplied(long fromNanos, long toNanos) {
    steps.add(new Tracer.Step("apply", fromNanos - arrivedNanos, toNanos - arrivedNanos));
  }

  synchronized Tracer.Steps finish(
      GroupId group, NodeId node, long nowNanos, @Nullable String failure) {
    return new Tracer.Steps(group, node, index, nowNanos - arrivedNanos, steps, failure);
  }
}
