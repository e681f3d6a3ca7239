package io.bowline.raft.storage.group;

import io.bowline.raft.model.EntryId;

/// Facts about the log that are saved with the term and vote to help recovery detect lost data
/// (durability.md rule F5). They may be out of date.
///
/// @param durableBlock the highest block number known to be durable when the hints were written
/// @param commit the commit index at that time, capped at the last durable entry (durability.md
///   rule O5)
/// @param votePosition reserved for a log under repair (durability.md rule P1); otherwise
///   [EntryId#ZERO]
/// @param intactUpTo the last intact index of a log under repair (durability.md rule P1); otherwise
///   0
/// @param atBlock the block number at which the two repair fields were recorded
public record LogRecoveryHints(
    long durableBlock, long commit, EntryId votePosition, long intactUpTo, long atBlock) {
  /// Hints for an empty log.
  public static final LogRecoveryHints NONE = forIntactLog(0, 0);

  public static LogRecoveryHints forIntactLog(long durableBlock, long commit) {
    return new LogRecoveryHints(durableBlock, commit, EntryId.ZERO, 0, 0);
  }
}
