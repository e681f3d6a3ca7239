package io.bowline.raft.testkit.disk;

/// A step in a snapshot's lifecycle that can be recognised from disk operations.
public enum SnapshotStep {
  /// The node writes a snapshot of its own state.
  WRITE,
  /// A snapshot is renamed into place, or an older one is deleted.
  PUBLISH,
  /// The node receives a snapshot from the leader.
  RECEIVE,
  /// The log is reset to start after a received snapshot.
  INSTALL,
  /// The oldest log segments are deleted.
  COMPACT;

  /// Returns whether this step occurs only when a leader sends a snapshot.
  public boolean requiresTransfer() {
    return this == RECEIVE || this == INSTALL;
  }
}
