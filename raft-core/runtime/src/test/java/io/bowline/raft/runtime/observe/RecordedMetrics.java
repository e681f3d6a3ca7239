package io.bowline.raft.runtime.observe;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.Map;
import java.util.TreeMap;

/// Keeps the last value of each gauge and timer, and the sum of each counter.
public final class RecordedMetrics implements NodeMetrics.Sink {
  public final Map<String, Long> values = new TreeMap<>();
  public int calls;
  public int closes;

  /// Metrics that report to the sink, for testing a component without a node.
  public static NodeMetrics reportingTo(NodeMetrics.Sink sink) {
    return new NodeMetrics(
        sink,
        new UserCodeGuard(new ManualEnvironment(), StorageFixture.GROUP, StorageFixture.NODE));
  }

  @Override
  public void set(String name, long value) {
    calls++;
    values.put(name, value);
  }

  @Override
  public void set(String name, NodeId peer, long value) {
    set(name + " " + peer, value);
  }

  @Override
  public void add(String name, long delta) {
    set(name, values.getOrDefault(name, 0L) + delta);
  }

  @Override
  public void time(String name, long nanos) {
    set(name, nanos);
  }

  @Override
  public void close() {
    closes++;
  }
}
