package io.bowline.raft.core;

/// Tracks unacknowledged batches of entries, oldest first, and their total size in bytes.
final class UnackedBatches {
  /// Last index and bytes of each batch.
  private final LongPairQueue batches = new LongPairQueue();

  private long bytes;

  boolean isEmpty() {
    return batches.isEmpty();
  }

  int size() {
    return batches.size();
  }

  long bytes() {
    return bytes;
  }

  long oldestBytes() {
    return batches.isEmpty() ? 0 : batches.second();
  }

  void add(long lastIndex, long batchBytes) {
    batches.add(lastIndex, batchBytes);
    bytes += batchBytes;
  }

  /// Removes the batches that end at or below the index, and returns whether there were any.
  boolean acknowledgeUpTo(long index) {
    int before = batches.size();
    while (!batches.isEmpty() && batches.first() <= index) {
      bytes -= batches.second();
      batches.remove();
    }
    Invariant.IN_FLIGHT_NOT_NEGATIVE.require(bytes >= 0, bytes, 0);
    return batches.size() < before;
  }

  void clear() {
    batches.clear();
    bytes = 0;
  }
}
