package io.bowline.raft.host.common;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;

/// A leader's report on its group, for balancing.
///
/// @param load committed entries per second
/// @param successors the voters that could take and keep leadership now: responsive, caught up,
///   healthy and of at least equal priority. Empty during a membership change
public record LeaderReport(
    GroupId group, NodeId leader, long term, int load, List<NodeId> successors) {
  /// Refuses a load below 0.
  public LeaderReport {
    successors = List.copyOf(successors);
    if (load < 0) {
      throw new IllegalArgumentException(
          "a leader report's load must not be negative, but is " + load);
    }
  }
}
