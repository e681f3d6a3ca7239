package io.bowline.raft.runtime.log;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * The memory of a host for the newest entries, lent in equal shares to its groups that do not rest.
 */
public final class CacheBudget {
  private final long bytes;
  private final AtomicInteger borrowers = new AtomicInteger();

  /** So many bytes for all. */
  public CacheBudget(long bytes) {
    this.bytes = bytes;
  }

  public void borrowers(int more) {
    borrowers.addAndGet(more);
  }

  long share() {
    return bytes / Math.max(1, borrowers.get());
  }
}
