package io.bowline.raft.core;

/**
 * For each log write the index up to which it proves entries once it is durable (durability O3). An
 * append from index i takes back what older writes, completed ones too, prove at and above i.
 *
 * <p>Without the rule: write 1 has entries 5 to 9, and write 2 replaces them from 7 on. Write 1
 * becomes durable. It proves 5 and 6 only: the entries 7 to 9 that stand now are not on disk yet.
 */
final class DurableIndexTracker {
  /** Write number and the last index that it still claims; both never fall along the queue. */
  private final LongPairQueue open = new LongPairQueue();

  private long durableIndex;
  private long newest;

  DurableIndexTracker(long durableIndex) {
    this.durableIndex = durableIndex;
  }

  long durableIndex() {
    return durableIndex;
  }

  void claim(long write, long first, long last) {
    Invariant.WRITE_NUMBERS_GROW.require(write > newest, write, newest);
    newest = write;
    open.capSecond(first - 1);
    durableIndex = Math.min(durableIndex, first - 1);
    open.add(write, last);
  }

  /** All writes up to that one are durable (durability O1). */
  void durable(long write) {
    while (!open.isEmpty() && open.first() <= write) {
      durableIndex = Math.max(durableIndex, open.second());
      open.remove();
    }
  }
}
