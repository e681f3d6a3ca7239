package io.bowline.raft.runtime.state;

/// Why a snapshot is requested, which decides whether a metadata snapshot is enough.
public enum SnapshotPurpose {
  /// An operator or a backup needs the whole state.
  OPERATOR,
  /// A peer needs the whole state. Such requests repeat, so they are refused after a failure.
  PEER,
  /// The log must be compacted, a corrupt file replaced, or a restart must skip old commands.
  COMPACTION,
  /// The full snapshots are no longer needed, and must be replaced by a metadata snapshot.
  EXPIRY;

  public boolean needsFullSnapshot() {
    return this == OPERATOR || this == PEER;
  }
}
