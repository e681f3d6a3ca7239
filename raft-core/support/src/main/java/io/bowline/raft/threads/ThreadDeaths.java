package io.bowline.raft.threads;

import java.util.concurrent.atomic.AtomicInteger;

/// Counts the threads of Bowline that have died and that no pool replaces. The count belongs to the
/// process, like the restart that cures it. Thread-safe.
public final class ThreadDeaths {
  private static final AtomicInteger COUNT = new AtomicInteger();

  private ThreadDeaths() {}

  /// Allocates nothing, because the usual cause is a full heap.
  public static void record() {
    COUNT.incrementAndGet();
  }

  public static int count() {
    return COUNT.get();
  }
}
