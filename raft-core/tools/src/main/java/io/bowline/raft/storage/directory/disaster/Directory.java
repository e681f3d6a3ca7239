package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import org.jspecify.annotations.Nullable;

/// A log directory and its owner. Paths are absolute, and are text because they belong to another
/// machine.
///
/// @param group the group that owns the directory, or null for a host directory
/// @param databases the path of a group's database, in which [#GROUP] stands for the group's ID;
///   null if the state is in memory
public record Directory(
    ClusterId cluster,
    NodeId node,
    String address,
    @Nullable GroupId group,
    String path,
    @Nullable String databases) {
  public static final String GROUP = "{group}";

  /// Returns where the node expects the group's database, or null if the state is in memory.
  public @Nullable String database(GroupId id) {
    return databases == null ? null : databases.replace(GROUP, id.value());
  }

  /// Returns the directory above all databases, which no `GroupFactory` deletes.
  public static String rootOf(String databases) {
    int end = databases.contains(GROUP) ? databases.indexOf(GROUP) : databases.length();
    return databases.substring(0, databases.lastIndexOf('/', end) + 1);
  }
}
