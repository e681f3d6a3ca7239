package io.bowline.raft.core;

/// The core's view of the local disk: issued and completed writes, the durable log index, and
/// whether the disk is full, stalled or failed (durability.md rules O1 to O5, D-e). It survives
/// term and role changes.
final class LocalWriteState {
  private final long timeoutNanos;
  private final DurableIndexTracker indexTracker;
  private long lastWrite;
  private long lastTermAndVoteWrite;
  private long durableWrite;
  private long lastProgressAt;
  private boolean failed;
  private boolean hasSpace = true;
  private long fullSince;

  /// Creates the state of a disk with no pending writes.
  ///
  /// @param timeoutNanos how long the disk may stay full, in nanoseconds; writes may stall twice as
  ///   long
  /// @param durableIndex the last log index, which recovery has made durable (durability.md rule
  ///   D-h)
  LocalWriteState(long timeoutNanos, long durableIndex) {
    this.timeoutNanos = timeoutNanos;
    this.indexTracker = new DurableIndexTracker(durableIndex);
  }

  // ---- writes

  private long nextWrite(long now) {
    requireNotFailed();
    if (durableWrite == lastWrite) {
      lastProgressAt = now;
    }
    return ++lastWrite;
  }

  /// Records the start of a disk write of the term and vote, and returns the write's sequence
  /// number.
  long writeTermAndVote(long now) {
    lastTermAndVoteWrite = nextWrite(now);
    return lastTermAndVoteWrite;
  }

  /// Records the start of a disk write of entries that replace the log from index `first` onward,
  /// and returns the write's sequence number.
  long writeEntries(long first, long last, long now) {
    long write = nextWrite(now);
    indexTracker.onWriteIssued(write, first, last);
    return write;
  }

  /// Records that all writes up to the given number are durable. A repeated number is progress too:
  /// the disk has finished other work that delayed the pending writes.
  void onDurable(long write, long now) {
    Invariant.WRITES_IN_ORDER.require(write <= lastWrite, write, lastWrite);
    lastProgressAt = now;
    if (write > durableWrite) {
      durableWrite = write;
      indexTracker.onDurable(write);
    }
  }

  long lastWrite() {
    return lastWrite;
  }

  long lastTermAndVoteWrite() {
    return lastTermAndVoteWrite;
  }

  /// Returns whether the latest write of the term and vote is durable.
  boolean isTermAndVoteDurable() {
    return durableWrite >= lastTermAndVoteWrite;
  }

  /// Returns the index up to which the current contents of the log are durable (durability.md rule
  /// O3).
  long durableIndex() {
    return indexTracker.durableIndex();
  }

  /// Returns whether pending writes have made no progress for two election timeouts.
  boolean isStalled(long now) {
    return durableWrite < lastWrite && now - lastProgressAt >= 2 * timeoutNanos;
  }

  // ---- failures

  /// Records a failed write. The core sends and writes nothing afterwards (durability.md rule D-e).
  void fail() {
    failed = true;
  }

  boolean hasFailed() {
    return failed;
  }

  /// Asserts that no write has failed. Called before each send and write.
  void requireNotFailed() {
    Invariant.POISONED_IS_SILENT.require(!failed, lastWrite, durableWrite);
  }

  void setSpaceAvailable(boolean available, long now) {
    if (available != hasSpace) {
      hasSpace = available;
      fullSince = now;
      if (available) {
        lastProgressAt = now; // waiting for space was no stall
      }
    }
  }

  boolean hasSpace() {
    return hasSpace;
  }

  /// Returns whether the disk has been stalled or full for so long that a leader would have to step
  /// down within half an election timeout. The leader uses the remaining time to transfer
  /// leadership.
  boolean isFailing(long now) {
    return isStalled(now + timeoutNanos / 2) || isFullTooLong(now + timeoutNanos / 2);
  }

  /// Returns whether the disk has been full for an election timeout.
  boolean isFullTooLong(long now) {
    return !hasSpace && now - fullSince >= timeoutNanos;
  }
}
