package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.testkit.engine.Prng;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A simple reference implementation of the session table, driven by the committed entries
/// (docs/design/protocol.md). Comparing nodes with it detects bugs that affect all nodes in the
/// same way.
public final class SessionModel {
  /// Supplies the hash and length of the reply to the command at an index.
  public interface Replies {
    int hash(long index);

    int length(long index);
  }

  private static final int SESSION_QUOTA_DIVISOR = 16;
  private static final int MAX_QUOTAS_PER_SESSION = 4;
  private static final long MIN_IDLE_BEFORE_EVICTION_NANOS = 60_000_000_000L;

  /// A log entry that affects client sessions. Depending on the entry's type, `what` holds the key
  /// that identifies a session, the session header of a command, or new group settings.
  private record SessionEntry(EntryType type, long time, Object what) {}

  private final Replies replies;
  private final Map<EntryId, SessionEntry> written = new HashMap<>();
  private final List<Session> sessions = new ArrayList<>(); // in the order of last use
  private long[] hashes = new long[1024];
  private GroupSettings settings;
  private long applied;

  /// The index at position 0 of [#hashes].
  private long baseIndex;

  /// Creates a model for a group with these initial settings.
  public SessionModel(GroupSettings settings, Replies replies) {
    this.settings = settings;
    this.replies = replies;
  }

  /// Records an entry when it is first sent or written.
  public void written(EntryBatch.Cursor entry) {
    Object what =
        switch (entry.type()) {
          case COMMAND, NO_OP -> null;
          case MEMBERSHIP -> Membership.decode(entry.payload()).settings();
          case SESSION_OPEN -> SessionOpening.decode(entry.payload()).key();
          case SESSION_COMMAND, SESSION_CLOSE -> SessionHeader.decode(entry.payload());
        };
    if (what != null) {
      EntryId id = new EntryId(entry.index(), entry.term());
      written.put(id, new SessionEntry(entry.type(), entry.time(), what));
    }
  }

  /// Returns the hash of the session table after the entry at the index is applied.
  public long hashAt(long index, LogTermModel committed) {
    while (applied < index) {
      applied++;
      SessionEntry sessionEntry = written.remove(new EntryId(applied, committed.termAt(applied)));
      if (sessionEntry != null) {
        apply(applied, sessionEntry);
      }
      int at = Math.toIntExact(applied - baseIndex);
      if (at == hashes.length) {
        hashes = Arrays.copyOf(hashes, 2 * hashes.length);
      }
      hashes[at] = sessionEntry == null ? hashes[at - 1] : hash();
    }
    return hashes[(int) Math.max(0, index - baseIndex)];
  }

  /// Declares that the table is empty at `index`, where the run begins.
  public void startAfter(long index) {
    baseIndex = index;
    applied = index;
  }

  private void apply(long index, SessionEntry sessionEntry) {
    if (sessionEntry.what instanceof GroupSettings changed) {
      settings = changed;
      evictOldest();
      evictLargestExcept(null);
      return;
    }
    sessions.removeIf(each -> sessionEntry.time - each.lastUsed >= settings.sessionLifetimeNanos());
    if (sessionEntry.what instanceof SessionKey key) {
      open(index, key, sessionEntry.time);
    } else if (sessionEntry.what instanceof SessionHeader header) {
      Session session = find(header);
      if (session != null && sessionEntry.type == EntryType.SESSION_CLOSE) {
        sessions.remove(session);
      } else if (session != null) {
        use(session, sessionEntry.time);
        command(session, index, header);
      }
    }
  }

  private @Nullable Session find(SessionHeader header) {
    for (Session session : sessions) {
      if (session.id == header.session() && session.key.equals(header.key())) {
        return session;
      }
    }
    return null;
  }

  private void use(Session session, long time) {
    sessions.remove(session);
    sessions.add(session);
    session.lastUsed = time;
  }

  private void open(long index, SessionKey key, long time) {
    for (Session session : sessions) {
      if (session.key.equals(key)) {
        use(session, time);
        return;
      }
    }
    boolean isFull = sessions.size() >= settings.maxSessions();
    if (!isFull || time - sessions.getFirst().lastUsed >= MIN_IDLE_BEFORE_EVICTION_NANOS) {
      sessions.add(new Session(index, key, time));
      evictOldest();
    }
  }

  private void command(Session session, long index, SessionHeader header) {
    session.lowestWanted = Math.max(session.lowestWanted, header.lowestWanted());
    session.cachedReplies.removeIf(reply -> reply.sequence < session.lowestWanted);
    boolean isKnown =
        session.cachedReplies.stream().anyMatch(each -> each.sequence == header.sequence());
    long ahead = header.sequence() - session.lowestWanted;
    boolean isFresh = !isKnown && ahead >= 0 && ahead < settings.maxRepliesPerSession();
    if (isFresh && hasSpace(session, header.sequence())) {
      int length = replies.length(index);
      session.cachedReplies.add(new Reply(header.sequence(), index, replies.hash(index), length));
      evictLargestExcept(session);
    }
  }

  private boolean hasSpace(Session session, long sequence) {
    long quota = settings.maxReplyBytes() / SESSION_QUOTA_DIVISOR;
    if (settings.featureLevel() == 1) {
      return session.bytes() < quota;
    }
    long earlier =
        session.cachedReplies.stream()
            .filter(reply -> reply.sequence < sequence)
            .mapToLong(Reply::length)
            .sum();
    return sequence == session.lowestWanted
        || (earlier < quota && session.bytes() < MAX_QUOTAS_PER_SESSION * quota);
  }

  private void evictOldest() {
    while (sessions.size() > settings.maxSessions()) {
      sessions.removeFirst();
    }
  }

  private void evictLargestExcept(@Nullable Session inUse) {
    while (sessions.stream().mapToLong(Session::bytes).sum() > settings.maxReplyBytes()) {
      Session largest = null;
      for (Session session : sessions) {
        long largestBytes = largest == null ? 0 : largest.bytes();
        largest = session != inUse && session.bytes() > largestBytes ? session : largest;
      }
      if (largest == null) {
        return;
      }
      sessions.remove(largest);
    }
  }

  /// Returns the hash of the whole session table, which is the sum of the hashes of its sessions.
  /// The result depends on when each session was last used, but not on the order of the list
  /// (docs/design/protocol.md).
  private long hash() {
    long sum = 0;
    for (Session session : sessions) {
      sum += session.hash();
    }
    return sum;
  }

  private static long mix(long value) {
    return Prng.mix(value + 0x9e3779b97f4a7c15L);
  }

  private record Reply(long sequence, long index, int hash, int length) {}

  private static final class Session {
    private final long id;
    private final SessionKey key;
    private final List<Reply> cachedReplies = new ArrayList<>();
    private long lastUsed;
    private long lowestWanted = 1;

    Session(long id, SessionKey key, long openedAt) {
      this.id = id;
      this.key = key;
      this.lastUsed = openedAt;
    }

    long bytes() {
      long sum = 0;
      for (Reply reply : cachedReplies) {
        sum += reply.length;
      }
      return sum;
    }

    long hash() {
      long named = mix(mix(mix(id) + key.high()) + key.low());
      long sum = mix(mix(named + lastUsed) + lowestWanted);
      for (Reply reply : cachedReplies) {
        sum += mix(mix(mix(id) + reply.sequence) + mix(reply.index) + reply.hash);
      }
      return sum;
    }
  }
}
