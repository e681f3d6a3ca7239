package io.bowline.raft.runtime.state;

import java.util.concurrent.atomic.AtomicLong;

/// Limits the heap that the leaders of one host use to run ahead of their logs: the entries that
/// they have not stored, and the writes that their databases hold for those. Admission control does
/// not cover either, because a request releases its capacity with its reply.
///
/// A charge is never refused, because its memory is already in use. While the budget is exhausted,
/// each leader waits for its own log instead. Thread-safe.
public final class UnstoredBudget {
  static final long MAX_BYTES = 16 << 20;

  private final AtomicLong usedBytes = new AtomicLong();

  public Account openAccount() {
    return new Account();
  }

  /// The part of the budget that one stage of one replica uses. Owned by that stage.
  public final class Account {
    private long bytes;

    private Account() {}

    /// Replaces this account's charge. Its owner must set it to zero when the node stops.
    public void charge(long newBytes) {
      if (newBytes != bytes) {
        usedBytes.addAndGet(newBytes - bytes);
        bytes = newBytes;
      }
    }

    long bytes() {
      return bytes;
    }

    /// Whether all accounts together exceed the budget.
    public boolean isExhausted() {
      return usedBytes.get() > MAX_BYTES;
    }
  }
}
