package io.bowline.raft.multigroup;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;

/**
 * One group, as its leader reports it.
 *
 * @param load entries that were committed in a second
 * @param successors the voters that could take over now and would keep it: they answer, have caught
 *     up, are well, and have no lower priority; none while the membership changes
 */
public record LeaderReport(
    GroupId group, NodeId leader, long term, int load, List<NodeId> successors) {
  /** Refuses a load below 0. */
  public LeaderReport {
    successors = List.copyOf(successors);
    if (load < 0) {
      throw new IllegalArgumentException("load=" + load + " is below 0");
    }
  }
}
