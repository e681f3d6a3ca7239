package io.bowline.raft.core;

/// Derives the durable log index from completed writes. An append at index i invalidates the
/// entries at or above i of all earlier writes, including completed ones (durability.md rule O3).
///
/// For example, write 1 holds entries 5 to 9, and write 2 replaces them from index 7. When write 1
/// completes, the durable index is only 6, because the current entries 7 to 9 are not on disk yet.
final class DurableIndexTracker {
  /// The log writes that are not yet durable, oldest first. Each pair holds the write's sequence
  /// number and the log index that will be durable when it completes. Neither value decreases along
  /// the queue.
  private final LongPairQueue pending = new LongPairQueue();

  private long durableIndex;
  private long lastWrite;

  DurableIndexTracker(long durableIndex) {
    this.durableIndex = durableIndex;
  }

  long durableIndex() {
    return durableIndex;
  }

  void onWriteIssued(long write, long first, long last) {
    Invariant.WRITE_NUMBERS_GROW.require(write > lastWrite, write, lastWrite);
    lastWrite = write;
    pending.capSecond(first - 1);
    durableIndex = Math.min(durableIndex, first - 1);
    pending.add(write, last);
  }

  /// Records that all writes up to the given number are durable (durability.md rule O1).
  void onDurable(long write) {
    while (!pending.isEmpty() && pending.first() <= write) {
      durableIndex = Math.max(durableIndex, pending.second());
      pending.remove();
    }
  }
}
