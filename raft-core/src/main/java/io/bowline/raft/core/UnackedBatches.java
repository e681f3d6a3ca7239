package io.bowline.raft.core;

/** Batches of entries that wait for an answer, oldest first, and how many bytes they have. */
final class UnackedBatches {
  /** Last index and bytes of each batch. */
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

  void add(long lastIndex, long more) {
    batches.add(lastIndex, more);
    bytes += more;
  }

  /** Entries up to that index are answered; whether a batch has left by that. */
  boolean answered(long index) {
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
