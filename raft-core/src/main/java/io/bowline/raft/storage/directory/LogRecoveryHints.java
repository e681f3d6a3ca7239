package io.bowline.raft.storage.directory;

import io.bowline.raft.model.EntryId;

/**
 * The hints about the log in a ballot slot, beside term and vote (durability F5): evidence, and no
 * promise.
 *
 * @param durableBlock the highest block number known durable when the slot was written: counts in W
 * @param commit the commit index then, never above what was durable (durability O5)
 * @param votePosition of a damaged node (durability P1); {@link EntryId#ZERO} of a whole one
 * @param wholeUpTo of a damaged node (durability P1); 0 of a whole one
 * @param atBlock the block number at which these two were so
 */
record LogRecoveryHints(
    long durableBlock, long commit, EntryId votePosition, long wholeUpTo, long atBlock) {
  /** Of an empty log. */
  static final LogRecoveryHints NONE = ofWhole(0, 0);

  /** Of a log that misses nothing. */
  static LogRecoveryHints ofWhole(long durableBlock, long commit) {
    return new LogRecoveryHints(durableBlock, commit, EntryId.ZERO, 0, 0);
  }
}
