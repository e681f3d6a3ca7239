package io.bowline.raft.storage.directory.legacy;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.log.LegacyLog;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Converts version 1 log entries, in index order, keeping their index, term and time.
///
/// Every command that reached the state machine becomes a plain command, and every other entry a
/// no-op. The converter therefore replays the session rules of version 1 to find duplicates and
/// commands of expired sessions. It cannot leave that to the current session table, which evicts
/// sessions and limits replies differently and would apply a different set of commands. No client
/// needs its session afterwards, because version 1 clients cannot connect to a current node.
public final class LegacyEntryConverter {
  private static final class Session {
    /// The sequence numbers of this client's applied commands, from [#lowestWanted] on. Used to
    /// recognize retries.
    final NavigableSet<Long> applied = new TreeSet<>();

    long lowestWanted = 1;
    long lastUsed;

    Session(long openedAt) {
      lastUsed = openedAt;
    }
  }

  private final GroupSettings settings;

  /// Open sessions by ID, least recently used first.
  private final Map<Long, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

  public LegacyEntryConverter(GroupSettings settings) {
    this.settings = settings;
  }

  public EntryBatch convert(LegacyLog.Entry entry) {
    evictSessions(entry.time());
    ByteBuffer payload = entry.payload();
    boolean applied =
        switch (entry.type()) {
          case COMMAND -> true;
          case SESSION_COMMAND -> admit(payload, entry.time());
          case SESSION_OPEN -> {
            sessions.put(entry.id().index(), new Session(entry.time()));
            yield false;
          }
          case SESSION_CLOSE -> {
            sessions.remove(payload.getLong());
            yield false;
          }
          default -> false;
        };
    byte[] command = new byte[applied ? payload.remaining() : 0];
    payload.get(command);
    return EntryBatch.builder(entry.id(), 1, command.length, entry.time())
        .add(applied ? EntryType.COMMAND : EntryType.NO_OP, command)
        .build();
  }

  /// Reads the client session header at the start of the payload. Returns whether a version 1 node
  /// would have applied the command, rather than skipping it as a duplicate or for an expired
  /// session.
  private boolean admit(ByteBuffer payload, long time) {
    Session session = sessions.get(payload.getLong());
    if (session == null) {
      return false;
    }
    long sequence = payload.getLong();
    session.lastUsed = time;
    session.lowestWanted = Math.max(session.lowestWanted, payload.getLong());
    session.applied.headSet(session.lowestWanted).clear();
    return sequence >= session.lowestWanted
        && sequence - session.lowestWanted < settings.maxRepliesPerSession()
        && session.applied.add(sequence);
  }

  private void evictSessions(long time) {
    for (Iterator<Session> oldest = sessions.values().iterator(); oldest.hasNext(); ) {
      boolean expired = time - oldest.next().lastUsed >= settings.sessionLifetimeNanos();
      if (!expired && sessions.size() <= settings.maxSessions()) {
        return;
      }
      oldest.remove();
    }
  }
}
