package io.bowline.raft.core;

/**
 * The core's knowledge of its own disk: the numbers of its writes, what they prove, and whether
 * there is room (durability O1 to O5, D-e). Outlives terms and roles.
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
   * A disk on which nothing is under way.
   *
   * @param patience how long it may stay full, ns; a write may take twice as long
   * @param durableIndex recovery made the log durable up to there (durability D-h)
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

  /** The number of a write of term and vote. */
  long writeBallot(long now) {
    lastBallotWrite = nextWrite(now);
    return lastBallotWrite;
  }

  /** The number of a write of these entries; what stood at the first of them and behind goes. */
  long writeEntries(long first, long last, long now) {
    long write = nextWrite(now);
    claims.claim(write, first, last);
    return write;
  }

  /** All writes up to that one are durable. */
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

  /** Whether the newest ballot that was written is durable. */
  boolean ballotIsDurable() {
    return durableWrite >= lastBallotWrite;
  }

  /** Up to here this node's own log is durable, as its entries are now (durability O3). */
  long durableIndex() {
    return claims.durableIndex();
  }

  /** Own writes wait for two election timeouts: a disk so slow elects nobody either. */
  boolean stalls(long now) {
    return durableWrite < lastWrite && now - waitsSince >= 2 * patience;
  }

  // ---- what goes wrong

  /** A write failed: nothing is promised or written any more (durability D-e). */
  void fail() {
    failed = true;
  }

  boolean hasFailed() {
    return failed;
  }

  /** Before anything is promised or written. */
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

  /** Half an election timeout before it stalls or stays full: time to find a successor. */
  boolean isFailing(long now) {
    return stalls(now + patience / 2) || staysFull(now + patience / 2);
  }

  /** There was no room for an election timeout. */
  boolean staysFull(long now) {
    return !hasRoom && now - fullSince >= patience;
  }
}
