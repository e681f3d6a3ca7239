package io.bowline.raft.storage.log;

import org.jspecify.annotations.Nullable;

/**
 * Computes the indexes that cannot be trusted when blocks are missing (durability D-g). A missing
 * block may have overwritten earlier entries, so the range can start before the gap.
 */
final class FaultyIndexRanges {
  private FaultyIndexRanges() {}

  /**
   * Returns the first faulty index.
   *
   * @param before the last valid header before the gap
   * @param from the number of the first missing block
   * @param to the number of the last missing block
   * @param next the first valid header after the gap
   */
  static long first(@Nullable BlockHeader before, long from, long to, @Nullable BlockHeader next) {
    if (from == to && next != null) {
      return next.previousBlockFirstIndex(); // each header records the previous block's first index
    }
    return before == null ? 1 : before.commit() + 1;
  }

  /** Returns the last faulty index, given the first valid header after the gap. */
  static long last(@Nullable BlockHeader next) {
    return next == null ? LogCorruption.OPEN_END : next.first() - 1;
  }
}
