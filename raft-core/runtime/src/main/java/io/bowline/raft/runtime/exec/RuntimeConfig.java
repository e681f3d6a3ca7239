package io.bowline.raft.runtime.exec;

import io.bowline.raft.model.SnapshotCompression;

/// The settings of the runtime. The core has its own configuration.
///
/// @param maxMailboxItems limit on proposals and reads queued for the Raft stage
/// @param maxMailboxMessages limit on queued peer messages; further ones are dropped
/// @param maxReceivedBytes limit on received entries that are queued or not yet durable; further
///   ones are dropped
/// @param maxPendingProposals limit on proposals admitted but not yet applied locally
/// @param maxUncommittedBytes limit on the size of admitted requests not yet applied or answered
/// @param maxWaitingReads limit on reads admitted but not yet answered
/// @param callTimeoutNanos maximum request timeout; a request is refused if the apply backlog
///   exceeds half of it
/// @param tailCacheBytes limit on durable entries cached in memory
/// @param maxApplyBytes limit on the size of one apply batch
/// @param snapshotLogBytes bytes of entries applied between snapshots, plus up to 25% jitter
/// @param snapshotBytesPerSecond combined rate limit for writing, verifying, restoring and sending
///   snapshots
/// @param maxPinnedLogBytes limit on the log retained for members that are receiving a snapshot
/// @param absentLogPercent limit on the log retained for absent members, relative to the database
/// @param compression compression for the snapshots that this node takes
/// @param idleNanos the longest time after its last write until the storage is notified that it is
///   idle (durability.md rule D-c)
public record RuntimeConfig(
    int maxMailboxItems,
    int maxMailboxMessages,
    long maxReceivedBytes,
    int maxPendingProposals,
    long maxUncommittedBytes,
    int maxWaitingReads,
    long callTimeoutNanos,
    long tailCacheBytes,
    long maxApplyBytes,
    long snapshotLogBytes,
    long snapshotBytesPerSecond,
    long maxPinnedLogBytes,
    int absentLogPercent,
    SnapshotCompression compression,
    long idleNanos) {}
