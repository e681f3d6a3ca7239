package io.bowline.raft.runtime.session;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Indexes named sessions by client name and order of last use, to choose one for eviction. It is
 * derived entirely from the sessions, so it is not stored.
 *
 * <p>Owned by the apply stage.
 */
final class SessionNameIndex {
  private final Map<String, Set<SessionState>> byName = new LinkedHashMap<>();

  /** The client names, grouped by their number of sessions. */
  private final TreeMap<Integer, Set<String>> byCount = new TreeMap<>();

  /** Adds a session as the most recently used one of its name. */
  void add(SessionState session) {
    if (session.isNamed()) {
      Set<SessionState> all = byName.computeIfAbsent(session.name, any -> new LinkedHashSet<>());
      all.add(session);
      recount(session.name, all.size() - 1, all.size());
    }
  }

  void markUsed(SessionState session) {
    if (session.isNamed()) {
      Set<SessionState> all = sessionsOf(session.name);
      all.remove(session);
      all.add(session);
    }
  }

  void remove(SessionState session) {
    if (session.isNamed()) {
      Set<SessionState> all = sessionsOf(session.name);
      all.remove(session);
      recount(session.name, all.size() + 1, all.size());
      if (all.isEmpty()) {
        byName.remove(session.name);
      }
    }
  }

  /**
   * Returns the least recently used session among the names with the most sessions, or null if no
   * session is named. {@code oldest} is the least recently used of all sessions.
   */
  @Nullable SessionState evictionCandidate(SessionState oldest) {
    if (byCount.isEmpty()) {
      return null;
    }
    Set<String> busiestNames = byCount.lastEntry().getValue();
    if (busiestNames.contains(oldest.name)) { // avoids a scan when all names have equal counts
      return oldest;
    }
    return busiestNames.stream()
        .map(name -> sessionsOf(name).iterator().next())
        .min(Comparator.comparingLong(session -> session.useOrder))
        .orElseThrow();
  }

  private Set<SessionState> sessionsOf(String name) {
    return Objects.requireNonNull(byName.get(name));
  }

  private void recount(String name, int before, int after) {
    byCount.computeIfPresent(
        before, (count, names) -> names.remove(name) && names.isEmpty() ? null : names);
    if (after > 0) {
      byCount.computeIfAbsent(after, any -> new LinkedHashSet<>()).add(name);
    }
  }
}
