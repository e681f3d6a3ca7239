package io.bowline.raft.storage.log;

import org.jspecify.annotations.Nullable;

/// Computes the indexes that cannot be trusted when blocks are missing (durability.md rule D-g). A
/// missing block may have overwritten earlier entries, so the range can start before the gap.
final class FaultyIndexRanges {
  private FaultyIndexRanges() {}

  /// Returns the first log index that cannot be trusted because a run of log blocks is missing.
  ///
  /// @param before the last valid block header before the gap
  /// @param from the number of the first missing block
  /// @param to the number of the last missing block
  /// @param next the first valid block header after the gap
  static long first(@Nullable BlockHeader before, long from, long to, @Nullable BlockHeader next) {
    if (from == to && next != null) {
      // Only one block is missing, and the next header records its first index.
      return next.previousBlockFirstIndex();
    }
    return before == null ? 1 : before.commit() + 1;
  }

  /// Returns the last log index that cannot be trusted, given the first valid block header after
  /// the missing blocks.
  static long last(@Nullable BlockHeader next) {
    return next == null ? LogCorruption.OPEN_END : next.first() - 1;
  }
}
