package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/// The progress of a running snapshot operation.
///
/// @param peer the other node of a transfer, or null for a local operation
/// @param index the last log index that the snapshot includes
/// @param doneBytes bytes written, read, sent or received so far
/// @param totalBytes the total size, or 0 if unknown
public record SnapshotWork(
    Kind kind, @Nullable NodeId peer, long index, long doneBytes, long totalBytes) {
  /// The snapshot operations.
  public enum Kind {
    /// Writing the state machine's state to a snapshot. The file is then read back to verify it,
    /// for which the count starts again with a known total.
    TAKING,
    /// Loading a snapshot into the state machine. A file from an earlier process is first verified,
    /// which is counted separately.
    RESTORING,
    /// Sending a snapshot to another member.
    SENDING,
    /// Receiving a snapshot from the leader, and then verifying it, for which the count restarts.
    RECEIVING
  }
}
