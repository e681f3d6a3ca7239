package io.bowline.raft.runtime.session;

import java.util.Collection;
import java.util.Comparator;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the total size of cached replies and finds the session that holds the most.
 *
 * <p>The sorted index is built when the total exceeds the limit, updated in O(log n) per change,
 * and dropped below half of the limit. This amortizes the cost of building it and avoids any cost
 * at low usage. Results depend only on the sessions, not on when the index was built.
 *
 * <p>Owned by the apply stage.
 */
final class ReplySizeTracker {
  /** Largest first, with ties broken by least recent use. */
  private static final Comparator<SessionState> LARGEST_FIRST =
      Comparator.<SessionState>comparingLong(session -> -session.bytes)
          .thenComparingLong(session -> session.useOrder);

  private final Collection<SessionState> sessions;
  private @Nullable TreeSet<SessionState> order;
  private long total;

  /** {@code sessions} must be a live view of the session table. */
  ReplySizeTracker(Collection<SessionState> sessions) {
    this.sessions = sessions;
  }

  long total() {
    return total;
  }

  /** Must be called before a session's size or use order changes, and before it is removed. */
  void beforeChange(SessionState session) {
    total -= session.bytes;
    if (order != null) {
      order.remove(session);
    }
  }

  /** Must be called after a session's size or use order changes, and after a session is added. */
  void afterChange(SessionState session, long allowed) {
    total += session.bytes;
    if (order != null) {
      order.add(session);
      if (total < allowed / 2) {
        order = null;
      }
    }
  }

  /** Returns the largest session other than the given one, or null if no other has reply bytes. */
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
