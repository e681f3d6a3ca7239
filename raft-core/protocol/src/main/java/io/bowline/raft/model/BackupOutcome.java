package io.bowline.raft.model;

/// The result of a backup request.
public sealed interface BackupOutcome {
  /// The complete backup was written to the sink and flushed.
  ///
  /// @param index the last log index that the backup includes
  /// @param bytes the number of bytes written
  record Written(long index, long bytes) implements BackupOutcome {}

  /// The backup failed. Partial output may have been written, but an attempt to restore from it is
  /// rejected.
  record NotWritten(Reason reason, String detail) implements BackupOutcome {}

  /// Why a backup failed.
  enum Reason {
    /// No snapshot was taken; the detail is the [SnapshotOutcome].
    NO_SNAPSHOT,
    /// The node is busy with another snapshot, so a later attempt may succeed.
    IN_PROGRESS,
    /// The snapshot could not be read intact, or the node has stopped.
    UNREADABLE,
    /// The destination that the caller supplied for the backup threw an exception.
    SINK_FAILED,
    /// The backup timed out. A call to the sink may still be running, but no further call is made.
    TIMED_OUT
  }
}
