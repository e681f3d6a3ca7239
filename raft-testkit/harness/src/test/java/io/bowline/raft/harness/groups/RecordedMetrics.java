package io.bowline.raft.harness.groups;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.NodeId;
import java.util.Map;
import java.util.TreeMap;

/// Keeps the current value of each gauge and counter of one node.
final class RecordedMetrics implements RaftMetrics.Sink {
  final Map<String, Long> values = new TreeMap<>();

  @Override
  public void set(String name, long value) {
    values.put(name, value);
  }

  @Override
  public void set(String name, NodeId peer, long value) {}

  @Override
  public void add(String name, long delta) {
    values.merge(name, delta, Long::sum);
  }

  @Override
  public void time(String name, long nanos) {}
}
