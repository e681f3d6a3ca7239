package io.bowline.raft.model;

/// The progress of a learner that is catching up to become a voter (thesis §4.2.1).
///
/// @param bytes entry and snapshot bytes that this leader has sent it since the change was
///   requested
/// @param matchIndex the highest index known to match the leader's log
/// @param lagEntries the number of the leader's entries that it has not applied
/// @param bytesPerSecond the average rate since the change was requested
public record CatchUp(
    NodeId id, long bytes, long matchIndex, long lagEntries, long bytesPerSecond) {}
