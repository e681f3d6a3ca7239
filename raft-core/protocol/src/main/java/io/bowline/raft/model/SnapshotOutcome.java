package io.bowline.raft.model;

/// The result of a snapshot request.
public sealed interface SnapshotOutcome {
  /// A complete snapshot of the state at `index` is on this node's disk.
  record Taken(long index, long bytes) implements SnapshotOutcome {}

  /// No snapshot was taken. `detail` explains the reason. No partial snapshot remains, unless the
  /// request timed out and the snapshot is still being written.
  record NotTaken(Reason reason, String detail) implements SnapshotOutcome {}

  /// Why no snapshot was taken.
  enum Reason {
    /// The state machine does not support snapshots.
    NOT_SUPPORTED,
    /// Another snapshot is being taken. Only one runs at a time.
    IN_PROGRESS,
    /// Nothing is applied yet.
    NOTHING_APPLIED,
    /// The disk has too little free space beyond what the log needs.
    DISK_FULL,
    /// The state machine threw, or the disk failed.
    FAILED,
    /// The node is closed or has halted.
    CLOSED,
    /// The node has lost its state and is waiting for a snapshot from the leader.
    STATE_LOST,
    /// The snapshot did not finish in time. It is not cancelled, and may still finish later.
    TIMED_OUT
  }
}
