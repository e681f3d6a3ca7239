package io.bowline.raft.core;

/**
 * The core's view of the local disk: issued and completed writes, the durable log index, and
 * whether the disk is full, stalled or failed (durability O1 to O5, D-e). It survives term and role
 * changes.
 */
final class LocalWriteState {
  private final long patience;
  private final DurableIndexTracker claims;
  private long lastWrite;
  private long lastBallotWrite;
  private long durableWrite;
  private long waitsSince;
  private boolean failed;
  private boolean hasRoom = true;
  private long fullSince;

  /**
   * Creates the state of a disk with no pending writes.
   *
   * @param patience how long the disk may stay full, in nanoseconds; writes may stall twice as long
   * @param durableIndex the last log index, which recovery has made durable (durability D-h)
   */
  LocalWriteState(long patience, long durableIndex) {
    this.patience = patience;
    this.claims = new DurableIndexTracker(durableIndex);
  }

  // ---- writes

  private long nextWrite(long now) {
    requireWhole();
    if (durableWrite == lastWrite) {
      waitsSince = now;
    }
    return ++lastWrite;
  }

  /** Allocates the write number for a change of term or vote. */
  long writeBallot(long now) {
    lastBallotWrite = nextWrite(now);
    return lastBallotWrite;
  }

  /**
   * Allocates the write number for entries that replace the log from index {@code first} onward.
   */
  long writeEntries(long first, long last, long now) {
    long write = nextWrite(now);
    claims.claim(write, first, last);
    return write;
  }

  /** Records that all writes up to the given number are durable. */
  void durable(long write, long now) {
    Invariant.WRITES_IN_ORDER.require(write <= lastWrite, write, lastWrite);
    if (write > durableWrite) {
      durableWrite = write;
      waitsSince = now;
      claims.durable(write);
    }
  }

  long lastWrite() {
    return lastWrite;
  }

  long lastBallotWrite() {
    return lastBallotWrite;
  }

  /** Returns whether the latest write of the term and vote is durable. */
  boolean ballotIsDurable() {
    return durableWrite >= lastBallotWrite;
  }

  /** Returns the index up to which the current contents of the log are durable (durability O3). */
  long durableIndex() {
    return claims.durableIndex();
  }

  /** Returns whether pending writes have made no progress for two election timeouts. */
  boolean stalls(long now) {
    return durableWrite < lastWrite && now - waitsSince >= 2 * patience;
  }

  // ---- failures

  /** Records a failed write. The core sends and writes nothing afterwards (durability D-e). */
  void fail() {
    failed = true;
  }

  boolean hasFailed() {
    return failed;
  }

  /** Asserts that no write has failed. Called before each send and write. */
  void requireWhole() {
    Invariant.POISONED_IS_SILENT.require(!failed, lastWrite, durableWrite);
  }

  void room(boolean available, long now) {
    if (available != hasRoom) {
      hasRoom = available;
      fullSince = now;
    }
  }

  boolean hasRoom() {
    return hasRoom;
  }

  /**
   * Returns whether the disk is within half an election timeout of forcing a leader to step down.
   * That margin leaves time for a leadership transfer.
   */
  boolean isFailing(long now) {
    return stalls(now + patience / 2) || staysFull(now + patience / 2);
  }

  /** Returns whether the disk has been full for an election timeout. */
  boolean staysFull(long now) {
    return !hasRoom && now - fullSince >= patience;
  }
}
