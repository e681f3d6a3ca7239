package io.bowline.raft.runtime.session;

import java.util.Collection;
import java.util.Comparator;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Tracks the total size of the replies cached in client sessions, and finds the largest session to
/// evict when the total exceeds its limit.
///
/// Sessions are sorted by size only once the limit is exceeded. The sorted set is then updated in
/// O(log n) per change, and dropped when the total falls below half of the limit. This amortizes
/// the cost of sorting and avoids any cost at low usage. Results depend only on the sessions, not
/// on when they were sorted.
///
/// Owned by the apply stage.
final class ReplySizeTracker {
  /// Orders sessions by the size of their cached replies, largest first. Among equal sizes, the
  /// least recently used comes first.
  private static final Comparator<SessionState> LARGEST_FIRST =
      Comparator.<SessionState>comparingLong(session -> -session.bytes)
          .thenComparingLong(session -> session.useOrder);

  private final Collection<SessionState> sessions;
  private @Nullable TreeSet<SessionState> order;
  private long total;

  /// Creates the tracker. `sessions` must be a view that reflects later changes to the session
  /// table.
  ReplySizeTracker(Collection<SessionState> sessions) {
    this.sessions = sessions;
  }

  long total() {
    return total;
  }

  /// Takes a session out of the size accounting. Must be called before its size or its recency of
  /// use changes, and before it is removed.
  void beforeChange(SessionState session) {
    total -= session.bytes;
    if (order != null) {
      order.remove(session);
    }
  }

  /// Puts a session into the size accounting. Must be called after its size or its recency of use
  /// changes, and after it is added.
  void afterChange(SessionState session, long allowed) {
    total += session.bytes;
    if (order != null) {
      order.add(session);
      if (total < allowed / 2) {
        order = null;
      }
    }
  }

  /// Returns the largest session other than the given one, or null if no other has reply bytes.
  @Nullable SessionState largestExcept(@Nullable SessionState excluded) {
    TreeSet<SessionState> largestFirst = order;
    if (largestFirst == null) {
      largestFirst = new TreeSet<>(LARGEST_FIRST);
      largestFirst.addAll(sessions);
      order = largestFirst;
    }
    for (SessionState session : largestFirst) { // at most two iterations
      if (session != excluded) {
        return session.bytes == 0 ? null : session;
      }
    }
    return null;
  }
}
