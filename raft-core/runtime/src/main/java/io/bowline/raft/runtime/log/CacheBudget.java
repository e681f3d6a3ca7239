package io.bowline.raft.runtime.log;

import java.util.concurrent.atomic.AtomicInteger;

/// Divides a host's memory for caching recent log entries equally among the groups that are not
/// quiescent. Thread-safe.
public final class CacheBudget {
  private final long bytes;
  private final AtomicInteger activeGroups = new AtomicInteger();

  /// Creates a budget with this total size.
  public CacheBudget(long bytes) {
    this.bytes = bytes;
  }

  public void addActiveGroups(int delta) {
    activeGroups.addAndGet(delta);
  }

  long bytesPerGroup() {
    return shareOf(bytes);
  }

  /// Returns one active group's part of a host-wide amount.
  long shareOf(long total) {
    return total / Math.max(1, activeGroups.get());
  }
}
