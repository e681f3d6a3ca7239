package io.bowline.raft.testkit.checks.model;

/// The settings of one node that the checkers enforce.
///
/// @param heartbeatNanos the heartbeat interval
/// @param electionTimeoutNanos the base timeout t; the node draws each timeout from `[t, 2t)`
/// @param stageNanos mean scheduling delay of a stage, when it is delayed
/// @param maxInflightBytes limit on unacknowledged bytes per peer
/// @param maxInflightMessages limit on unacknowledged messages per peer
/// @param segmentBytes size of a log segment
/// @param tailCacheBytes limit on entries cached in memory
/// @param maxUncommittedBytes limit on calls accepted but not yet applied or answered
public record ConfiguredNodeLimits(
    long heartbeatNanos,
    long electionTimeoutNanos,
    long stageNanos,
    long maxInflightBytes,
    int maxInflightMessages,
    long segmentBytes,
    long tailCacheBytes,
    long maxUncommittedBytes) {}
