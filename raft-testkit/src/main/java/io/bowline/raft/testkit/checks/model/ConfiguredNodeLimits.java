package io.bowline.raft.testkit.checks.model;

/**
 * One node's configuration, as far as a check holds the node to it.
 *
 * @param heartbeatNanos between heartbeats
 * @param electionTimeoutNanos t: drawn from [t, 2t) by the node
 * @param stageNanos how long a stage's turn is late in the mean, when it is
 * @param maxInflightBytes sent to one peer and not answered
 * @param maxInflightMessages likewise
 * @param segmentBytes of one log file
 * @param tailCacheBytes of entries kept in memory
 * @param maxUncommittedBytes of calls taken and not yet applied or answered
 */
public record ConfiguredNodeLimits(
    long heartbeatNanos,
    long electionTimeoutNanos,
    long stageNanos,
    long maxInflightBytes,
    int maxInflightMessages,
    long segmentBytes,
    long tailCacheBytes,
    long maxUncommittedBytes) {}
