package io.bowline.raft.benchmarks.overload;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.NodeId;

/// A metrics sink that keeps only the count and size of a node's pending proposals.
final class BacklogGauges implements RaftMetrics.Sink {
  private volatile long bytes;
  private volatile long proposals;

  long bytes() {
    return bytes;
  }

  long proposals() {
    return proposals;
  }

  @Override
  public void set(String name, long value) {
    if (name.equals("bowline.waiting.bytes")) {
      bytes = value;
    } else if (name.equals("bowline.waiting.proposals")) {
      proposals = value;
    }
  }

  @Override
  public void set(String name, NodeId peer, long value) {}

  @Override
  public void add(String name, long delta) {}

  @Override
  public void time(String name, long nanos) {}
}
