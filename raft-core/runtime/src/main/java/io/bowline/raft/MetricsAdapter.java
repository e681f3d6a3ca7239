package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import org.jspecify.annotations.Nullable;

/// Forwards the runtime's metrics to the application's [RaftMetrics.Sink].
record MetricsAdapter(RaftMetrics.Sink sink) implements NodeMetrics.Sink {
  @Override
  public void set(String name, long value) {
    sink.set(name, value);
  }

  @Override
  public void set(String name, NodeId peer, long value) {
    sink.set(name, peer, value);
  }

  @Override
  public void remove(NodeId peer) {
    sink.remove(peer);
  }

  @Override
  public void add(String name, long delta) {
    sink.add(name, delta);
  }

  @Override
  public void add(String name, String tag, String value, long delta) {
    sink.add(name, tag, value, delta);
  }

  @Override
  public void time(String name, long nanos) {
    sink.time(name, nanos);
  }

  @Override
  public void close() {
    sink.close();
  }

  /// Creates the metrics of one node. They are disabled if `sink` is null or throws.
  static NodeMetrics of(
      @Nullable RaftMetrics sink, GroupId group, NodeId node, UserCodeGuard guard) {
    NodeMetrics.Sink[] made = new NodeMetrics.Sink[1];
    if (sink != null) {
      guard.call("the metrics sink", () -> made[0] = new MetricsAdapter(sink.node(group, node)));
    }
    return new NodeMetrics(made[0], guard);
  }
}
