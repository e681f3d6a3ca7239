package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Creates the metrics of a host's nodes. A group that fails to open has no node, so this class
/// reports it as halted until it opens, it is destroyed or the host closes. Thread-safe.
final class HostMetrics {
  private final @Nullable RaftMetrics metrics;
  private final NodeId node;
  private final NodeEnvironment environment;
  private final GroupRegistry nodes;
  private final Map<GroupId, NodeMetrics> failedOpens = new ConcurrentHashMap<>();
  private volatile boolean closed;

  HostMetrics(
      @Nullable RaftMetrics metrics,
      NodeId node,
      NodeEnvironment environment,
      GroupRegistry nodes) {
    this.metrics = metrics;
    this.node = node;
    this.environment = environment;
    this.nodes = nodes;
  }

  NodeMetrics forNode(GroupId group, UserCodeGuard guard) {
    clearFailedOpen(group);
    return MetricsAdapter.of(metrics, group, node, guard);
  }

  void onOpenFailed(GroupId group) {
    // A second sink would replace the meters of a node that another caller has opened.
    if (nodes.replica(group) == null) {
      UserCodeGuard guard = new UserCodeGuard(environment, group, node);
      failedOpens
          .computeIfAbsent(group, _ -> MetricsAdapter.of(metrics, group, node, guard))
          .setHalted(true);
    }
    if (closed) {
      clearFailedOpen(group);
    }
  }

  void clearFailedOpen(GroupId group) {
    NodeMetrics failed = failedOpens.remove(group);
    if (failed != null) {
      failed.close();
    }
  }

  void close() {
    closed = true;
    failedOpens.keySet().forEach(this::clearFailedOpen);
  }
}
