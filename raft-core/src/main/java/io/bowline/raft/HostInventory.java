package io.bowline.raft;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The facts about a host that the status of its open replicas does not show. Immutable.
 *
 * @param closed the replicas that are stored in a host directory but are not open
 * @param rootGroups the open groups that autopilot keeps on every host
 * @param zones the zone of each host on autopilot's list, which is an empty string if the list
 *     gives none. The map is empty without autopilot
 */
public record HostInventory(
    List<ClosedReplica> closed, List<GroupId> rootGroups, Map<NodeId, String> zones) {
  /**
   * A replica that is stored but not open.
   *
   * @param group the replica's group
   * @param bootstrapId empty if the replica has not completed bootstrap or joined its group
   * @param lastError why the host directory's latest attempt to open the replica failed; empty if
   *     none has failed
   */
  public record ClosedReplica(
      GroupId group, Optional<FoundingId> bootstrapId, Optional<String> lastError) {}

  /**
   * Copies the collections.
   *
   * @param closed the stored replicas that are not open
   * @param rootGroups the groups that autopilot keeps on every host
   * @param zones the zone of each listed host
   */
  public HostInventory {
    closed = List.copyOf(closed);
    rootGroups = List.copyOf(rootGroups);
    zones = Map.copyOf(zones);
  }
}
