package io.bowline.raft.runtime.session;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Indexes the sessions of authenticated clients by client name and order of last use, so that a
/// full session table can evict from the client that has the most. The index is derived entirely
/// from the sessions, so it is not stored.
///
/// Owned by the apply stage.
final class SessionNameIndex {
  private final Map<String, SequencedSet<SessionState>> byName = new LinkedHashMap<>();

  /// The client names, grouped by their number of sessions.
  private final TreeMap<Integer, Set<String>> byCount = new TreeMap<>();

  /// Adds a session as the most recently used one of its client.
  void add(SessionState session) {
    if (session.isNamed()) {
      SequencedSet<SessionState> all =
          byName.computeIfAbsent(session.name, _ -> new LinkedHashSet<>());
      all.add(session);
      recount(session.name, all.size() - 1, all.size());
    }
  }

  void markUsed(SessionState session) {
    if (session.isNamed()) {
      SequencedSet<SessionState> all = sessionsOf(session.name);
      all.remove(session);
      all.add(session);
    }
  }

  void remove(SessionState session) {
    if (session.isNamed()) {
      SequencedSet<SessionState> all = sessionsOf(session.name);
      all.remove(session);
      recount(session.name, all.size() + 1, all.size());
      if (all.isEmpty()) {
        byName.remove(session.name);
      }
    }
  }

  /// Chooses a session to evict: the least recently used one among the clients that have the most
  /// sessions. Returns null if no session has a client name. `oldest` is the least recently used of
  /// all sessions.
  @Nullable SessionState evictionCandidate(SessionState oldest) {
    if (byCount.isEmpty()) {
      return null;
    }
    Set<String> busiestNames = byCount.lastEntry().getValue();
    // This shortcut avoids scanning every client when all have the same number of sessions.
    if (busiestNames.contains(oldest.name)) {
      return oldest;
    }
    return busiestNames.stream()
        .map(name -> sessionsOf(name).getFirst())
        .min(Comparator.comparingLong(session -> session.useOrder))
        .orElseThrow();
  }

  private SequencedSet<SessionState> sessionsOf(String name) {
    return Objects.requireNonNull(byName.get(name));
  }

  private void recount(String name, int before, int after) {
    byCount.computeIfPresent(
        before, (_, names) -> names.remove(name) && names.isEmpty() ? null : names);
    if (after > 0) {
      byCount.computeIfAbsent(after, _ -> new LinkedHashSet<>()).add(name);
    }
  }
}
