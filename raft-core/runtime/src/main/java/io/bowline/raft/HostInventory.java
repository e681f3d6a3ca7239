package io.bowline.raft;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The facts about a host that the status of its open replicas does not show. Immutable.
///
/// @param closed the replicas that are stored in a host directory but are not open
/// @param rootGroups the open groups that autopilot keeps on every host
/// @param zones the zone of each host on autopilot's list, which is an empty string if the list
///   gives none. The map is empty without autopilot
/// @param duplicateGroups the groups that several of the host's directories store, which is a fault
/// @param heardHosts this host, and the hosts from which its autopilot has had a report in the last
///   5 s. Empty without autopilot
/// @param destroyedGroups the group and bootstrap ID of each request to destroy a replica that this
///   process has accepted in the last 30 s
public record HostInventory(
    List<ClosedReplica> closed,
    List<GroupId> rootGroups,
    Map<NodeId, String> zones,
    List<GroupId> duplicateGroups,
    Set<NodeId> heardHosts,
    Map<GroupId, FoundingId> destroyedGroups) {
  /// A replica that is stored but not open.
  ///
  /// @param group the replica's group
  /// @param bootstrapId empty if the replica has not completed bootstrap or joined its group
  /// @param lastError why the host directory's latest attempt to open the replica failed, or a
  ///   remark that it has been running for 10 s; otherwise empty
  public record ClosedReplica(
      GroupId group, Optional<FoundingId> bootstrapId, Optional<String> lastError) {}

  /// Copies the collections.
  ///
  /// @param closed the stored replicas that are not open
  /// @param rootGroups the groups that autopilot keeps on every host
  /// @param zones the zone of each listed host
  /// @param duplicateGroups the groups that are stored twice
  /// @param heardHosts the hosts that have reported lately
  /// @param destroyedGroups the groups that were destroyed here lately
  public HostInventory {
    closed = List.copyOf(closed);
    rootGroups = List.copyOf(rootGroups);
    zones = Map.copyOf(zones);
    duplicateGroups = List.copyOf(duplicateGroups);
    heardHosts = Set.copyOf(heardHosts);
    destroyedGroups = Map.copyOf(destroyedGroups);
  }
}
