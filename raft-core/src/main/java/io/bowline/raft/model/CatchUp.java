package io.bowline.raft.model;

/**
 * How far a learner is that shall become a voter (thesis §4.2.1).
 *
 * @param bytes of entries and snapshots that this leader has sent it since the wish came
 * @param matchIndex up to there its log is the leader's
 * @param lagEntries how many of the leader's entries it has not applied
 * @param bytesPerSecond the mean since the wish came
 */
public record CatchUp(
    NodeId id, long bytes, long matchIndex, long lagEntries, long bytesPerSecond) {}
