package io.bowline.raft.grpc;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the connection of a full {@link Room} that is to be closed: it has been over its share for
 * {@link #SWEEPS} sweeps, and nothing of it was handed on. To wait for one's turn is no standstill
 * while others end messages in theirs, however long the line is. One thread.
 */
final class Standstills<C> {
  static final int SWEEPS = 50;

  /** Where a connection stands. */
  enum Place {
    /** It is within its share. */
    FREE,
    /** It has sent too much, and is not read. */
    WAITS,
    /** It has sent too much, and is read: the turn is its own. */
    HAS_TURN,
    /** It has not read its answers. */
    UNREAD
  }

  /** A connection at one sweep; its mark is the same as long as nothing of it is handed on. */
  record Seen(Place place, long mark) {}

  private record Standing(Seen seen, int sweeps) {}

  private Map<C, Standing> standing = Map.of();

  /** Takes all connections of the room; of those that stand too long the longest, if any. */
  Optional<C> sweep(Map<C, Seen> all) {
    boolean lineMoves = lineMoves(all);
    Map<C, Standing> now = new HashMap<>();
    all.forEach(
        (connection, seen) -> {
          if (seen.place() != Place.FREE) {
            now.put(connection, new Standing(seen, sweeps(connection, seen, lineMoves)));
          }
        });
    standing = now;
    return now.entrySet().stream()
        .filter(one -> one.getValue().sweeps() >= SWEEPS)
        .max(Comparator.comparingInt(one -> one.getValue().sweeps()))
        .map(Map.Entry::getKey);
  }

  private int sweeps(C connection, Seen seen, boolean lineMoves) {
    Standing before = standing.get(connection);
    if (before == null || before.seen().mark() != seen.mark()) {
      return 0;
    }
    return lineMoves && before.seen().place() == Place.WAITS ? 0 : before.sweeps() + 1;
  }

  /** One that was closed has not moved it: else each hoarder would have five seconds of its own. */
  private boolean lineMoves(Map<C, Seen> all) {
    for (Map.Entry<C, Standing> one : standing.entrySet()) {
      Seen before = one.getValue().seen();
      Seen now = all.get(one.getKey());
      if (before.place() != Place.UNREAD && now != null && now.mark() != before.mark()) {
        return true;
      }
    }
    return false;
  }
}
