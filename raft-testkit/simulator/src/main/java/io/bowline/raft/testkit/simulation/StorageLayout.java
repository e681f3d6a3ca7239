package io.bowline.raft.testkit.simulation;

/// How the simulated nodes store their groups.
public enum StorageLayout {
  /// Each group has its own directory and log, as with `GroupBuilder.directory`.
  GROUP_DIRECTORY,

  /// The groups of a host share one log, as with `RaftHost.directory`. By default, such groups
  /// quiesce when they are idle.
  HOST_DIRECTORY
}
