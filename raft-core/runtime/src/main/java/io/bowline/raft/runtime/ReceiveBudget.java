package io.bowline.raft.runtime;

import java.util.concurrent.atomic.AtomicLong;

/// Limits the bytes that all groups of a host have received from their leaders but not yet made
/// durable.
///
/// A group that already has a backlog may fill only half of the budget. The other half is left for
/// groups whose disks keep up. A group that is the only user of the budget is bound by its own
/// limit alone.
///
/// Thread-safe.
public final class ReceiveBudget {
  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  public ReceiveBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Reserves `bytes` for a group that already holds `heldBytes`, if they fit.
  boolean tryReserve(long bytes, long heldBytes) {
    long limit = heldBytes == 0 ? maxBytes : maxBytes / 2;
    while (true) {
      long used = usedBytes.get();
      // Admit the message that crosses the limit, or small messages could starve a large one.
      if (used >= limit && used > heldBytes) {
        return false;
      }
      if (usedBytes.compareAndSet(used, used + bytes)) {
        return true;
      }
    }
  }

  /// Returns the bytes that groups with a backlog can still reserve; negative if overdrawn.
  long freeBytes() {
    return maxBytes / 2 - usedBytes.get();
  }

  void release(long bytes) {
    usedBytes.addAndGet(-bytes);
  }

  long usedBytes() {
    return usedBytes.get();
  }
}
