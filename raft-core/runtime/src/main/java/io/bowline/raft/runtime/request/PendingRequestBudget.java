package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Limits the memory that the outstanding requests of all groups of a host use together.
///
/// Any group may fill the first half of the budget. The second half is divided equally among the
/// open groups, so that stalled groups leave room for the others. A group that is the only user of
/// the budget is bound by its own limits alone.
///
/// Thread-safe.
public final class PendingRequestBudget {
  /// Estimated heap size of a request, in addition to its payload.
  static final int REQUEST_BYTES = 256;

  /// Counts the registrations in the [WatchRegistry] of every group.
  final AtomicInteger watches = new AtomicInteger();

  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();
  private final AtomicInteger accounts = new AtomicInteger();

  public PendingRequestBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  Account openAccount() {
    accounts.incrementAndGet();
    return new Account();
  }

  /// The part of the budget that one group uses.
  final class Account {
    private long heldBytes;
    private boolean closed;

    private Account() {}

    /// Reserves memory and returns null, or returns the refusal. The requests that cross a limit
    /// are admitted, or small requests could starve a large one.
    synchronized @Nullable Refusal reserve(int count, long payloadBytes) {
      long used = usedBytes.get();
      boolean isOverShare = heldBytes >= maxBytes / 2 / Math.max(1, accounts.get());
      long limit = isOverShare ? maxBytes / 2 : maxBytes;
      if (used >= limit && used > heldBytes) {
        return new Refusal.Overloaded("pending bytes of all groups", limit, used);
      }
      charge(count, payloadBytes);
      return null;
    }

    synchronized void charge(int count, long payloadBytes) {
      add(payloadBytes + (long) count * REQUEST_BYTES);
    }

    synchronized void release(int count, long payloadBytes) {
      add(-payloadBytes - (long) count * REQUEST_BYTES);
    }

    /// Releases everything, because a stopped node may never finish its requests. Idempotent.
    synchronized void close() {
      if (!closed) {
        add(-heldBytes);
        closed = true;
        accounts.decrementAndGet();
      }
    }

    private void add(long bytes) {
      if (!closed) {
        heldBytes += bytes;
        usedBytes.addAndGet(bytes);
      }
    }
  }
}
