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
 * The sessions that have a name, by that name and in the order of their last use. All that it says
 * follows from the sessions alone.
 */
final class SessionNameIndex {
  private final Map<String, Set<SessionState>> byName = new LinkedHashMap<>();

  /** The names that have so many. */
  private final TreeMap<Integer, Set<String>> byCount = new TreeMap<>();

  /** It is the newest of its name. */
  void add(SessionState session) {
    if (session.isNamed()) {
      Set<SessionState> all = byName.computeIfAbsent(session.name, any -> new LinkedHashSet<>());
      all.add(session);
      recount(session.name, all.size() - 1, all.size());
    }
  }

  void used(SessionState session) {
    if (session.isNamed()) {
      Set<SessionState> all = of(session.name);
      all.remove(session);
      all.add(session);
    }
  }

  void remove(SessionState session) {
    if (session.isNamed()) {
      Set<SessionState> all = of(session.name);
      all.remove(session);
      recount(session.name, all.size() + 1, all.size());
      if (all.isEmpty()) {
        byName.remove(session.name);
      }
    }
  }

  /**
   * The least recently used one of the names with the most; null if none has a name. {@code oldest}
   * is that of all sessions.
   */
  @Nullable SessionState leastUsedOfTheMost(SessionState oldest) {
    if (byCount.isEmpty()) {
      return null;
    }
    Set<String> most = byCount.lastEntry().getValue();
    if (most.contains(oldest.name)) { // where all have equally many, nobody looks through them
      return oldest;
    }
    return most.stream()
        .map(name -> of(name).iterator().next())
        .min(Comparator.comparingLong(session -> session.used))
        .orElseThrow();
  }

  private Set<SessionState> of(String name) {
    return Objects.requireNonNull(byName.get(name));
  }

  private void recount(String name, int before, int now) {
    byCount.computeIfPresent(
        before, (count, names) -> names.remove(name) && names.isEmpty() ? null : names);
    if (now > 0) {
      byCount.computeIfAbsent(now, any -> new LinkedHashSet<>()).add(name);
    }
  }
}
