package io.bowline.raft.runtime.session;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The client sessions of a group and their cached replies, which deduplicate retried commands
/// (thesis §6.3). Only applied entries modify the table, in log order and with replicated time, so
/// it is identical on all replicas at each index. A command normally costs O(1).
///
/// Each sequence number is applied at most once while its session exists. A reply is cached until
/// the client acknowledges it by raising `lowestWanted`; lower sequence numbers are never applied
/// afterwards. A command is refused if it is `maxRepliesPerSession` or more above `lowestWanted`,
/// or if its session already holds a sixteenth of `maxReplyBytes` (see [#mayExceedShare] for the
/// exception). This bounds the cache without discarding replies early. If the total still exceeds
/// `maxReplyBytes`, the largest session is evicted.
///
/// A session is identified by the index of the entry that opened it and a random key chosen by the
/// client. A request with the wrong key does not affect the session.
///
/// At `maxSessions`, a new session evicts the least recently used one if that has been idle for a
/// minute, and is refused otherwise. An authenticated caller evicts the oldest session if it is
/// anonymous and idle, and otherwise the least recently used session of the caller that has the
/// most. Refused commands count as use. Opening with a live session's key returns that session, so
/// retries open only one. New limits take effect when their membership entry is applied.
///
/// Eviction is deterministic: recency follows log order, and reply sizes are equal on all replicas
/// provided that their codecs produce the same bytes.
///
/// Owned by the apply stage.
public final class SessionTable {
  /// Stands in for a reply that the codec failed to encode. Compared by identity.
  public static final Payload UNENCODABLE = Payload.of(new byte[0]);

  /// The decision on whether to apply a command.
  public sealed interface Verdict {
    /// The command was already applied at `index` with this reply, and must not be applied again.
    record Duplicate(long index, Payload reply) implements Verdict {}

    /// The command is not applied, because the replies cached for its session take too much memory.
    /// The client may retry it.
    record OverBytes(long allowed, long kept) implements Verdict {}

    /// The decisions about a command that need no further details.
    enum Plain implements Verdict {
      /// The command is new: apply it, then [SessionTable#record] its reply.
      FRESH,
      /// The session is unknown or expired, so an earlier attempt may or may not have been applied.
      EXPIRED,
      /// The client has acknowledged or abandoned this sequence number, so it must not be applied.
      FORGOTTEN,
      /// The command is not applied, because its sequence number is too far ahead of the oldest one
      /// whose reply the client has not acknowledged. The client may retry it.
      BEYOND_WINDOW
    }
  }

  /// One session may cache replies up to the limit for all sessions, `maxReplyBytes`, divided by
  /// this number.
  private static final int SESSION_SHARE_DIVISOR = 16;

  /// The feature level from which a command that arrives late may exceed its session's share.
  private static final int EXCEED_SHARE_FEATURE_LEVEL = 2;

  /// A session that holds this many shares accepts only its lowest command.
  private static final int MAX_SHARES_PER_SESSION = 4;

  /// A session unused for this long counts as idle and may be evicted for a new one.
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<Long, SessionState> sessions = new LinkedHashMap<>();

  /// Sessions by the random key that their client chose, so that a retried request to open a
  /// session returns the same one.
  private final Map<SessionKey, SessionState> byKey = new LinkedHashMap<>();

  /// Sentinel of the circular LRU list: `next` is the oldest session, `previous` the newest.
  private final SessionState lruSentinel = new SessionState(0, new SessionKey(0, 0), 0);

  private final SessionNameIndex names = new SessionNameIndex();
  private final ReplySizeTracker bytes = new ReplySizeTracker(sessions.values());

  /// The most recently used session, cached to skip the lookup and the LRU update.
  private @Nullable SessionState newest;

  /// A lower bound on the last-use time of every session.
  private long oldestUse;

  /// Incremented whenever a different session becomes the most recently used.
  private long useCounter;

  private GroupSettings settings;
  private long hash;
  private SessionRecords records = SessionRecords.NONE;

  public SessionTable(GroupSettings settings) {
    this.settings = settings;
  }

  public GroupSettings settings() {
    return settings;
  }

  /// Adopts the session limits in the group settings of a newly applied membership entry, and
  /// evicts sessions until the limits are met.
  public void settings(GroupSettings changed) {
    settings = changed;
    evict();
    evictLargestExcept(null);
  }

  /// Opens a client session whose ID is the log index `index`. If a session already exists for the
  /// client's random session key, it is reused, so that retries do not fill the table. If the table
  /// already holds `maxSessions`, another session is evicted.
  ///
  /// @return null on success, or a refusal if no session can be evicted
  public Refusal.@Nullable Overloaded open(long index, SessionOpening opening, long timeNanos) {
    expire(timeNanos);
    SessionState before = byKey.get(opening.key());
    if (before != null) {
      use(before, timeNanos);
      return null;
    }
    if (sessions.size() >= settings.maxSessions()) {
      SessionState victim = chooseVictim(opening, timeNanos);
      if (victim == null) {
        return new Refusal.Overloaded("maxSessions", settings.maxSessions(), sessions.size());
      }
      remove(victim);
    }
    SessionState opened = new SessionState(index, opening, timeNanos);
    opened.useOrder = ++useCounter;
    opened.linkBefore(lruSentinel);
    add(opened);
    newest = opened;
    hash += opened.hash();
    bytes.afterChange(opened, settings.maxReplyBytes());
    records.markChanged(opened);
    return null;
  }

  /// Chooses a session to evict to make space for a new one, or returns null if none may be
  /// evicted. An authenticated client that opens too many sessions loses its own first. An
  /// unauthenticated client can displace only idle sessions.
  private @Nullable SessionState chooseVictim(SessionOpening opening, long timeNanos) {
    SessionState oldest = lruSentinel.next;
    boolean isIdle = timeNanos - oldest.lastUsed >= IDLE_NANOS;
    if (opening.name().isEmpty() || (isIdle && !oldest.isNamed())) {
      return isIdle ? oldest : null;
    }
    return names.evictionCandidate(oldest);
  }

  /// Returns the ID of the session that [#open] created for the key.
  public long sessionIdOf(SessionKey key) {
    SessionState session = byKey.get(key);
    if (session == null) {
      throw new IllegalStateException("no session was opened with the given session key");
    }
    return session.id;
  }

  /// Closes a session, and returns whether it existed.
  public boolean close(SessionHeader header, long timeNanos) {
    expire(timeNanos);
    SessionState closed = sessions.get(header.session());
    if (closed == null || !closed.key.equals(header.key())) {
      return false;
    }
    remove(closed);
    return true;
  }

  /// Decides from the client's session whether to apply a command or to skip it, for example as a
  /// duplicate. In either case the session counts as recently used.
  public Verdict lookup(SessionHeader header, long timeNanos) {
    return lookup(SessionHeaderView.of(header), timeNanos);
  }

  /// Like [#lookup(SessionHeader, long)], but allocates nothing for a new command.
  public Verdict lookup(SessionHeaderView header, long timeNanos) {
    expire(timeNanos);
    SessionState session = use(header, timeNanos);
    if (session == null) {
      return Verdict.Plain.EXPIRED;
    }
    if (header.lowestWanted() > session.lowestWanted) {
      discard(session, header.lowestWanted());
    }
    if (header.sequence() < session.lowestWanted) {
      return Verdict.Plain.FORGOTTEN;
    }
    Verdict.Duplicate cached = session.get(header.sequence());
    if (cached != null) {
      return cached;
    }
    if (header.sequence() - session.lowestWanted >= settings.maxRepliesPerSession()) {
      return Verdict.Plain.BEYOND_WINDOW;
    }
    long share = settings.maxReplyBytes() / SESSION_SHARE_DIVISOR;
    return session.bytes < share || mayExceedShare(session, header.sequence(), share)
        ? Verdict.Plain.FRESH
        : new Verdict.OverBytes(share, session.bytes);
  }

  /// Whether to apply a command although its session has used up its share of the reply cache.
  /// Replies to later commands cannot be acknowledged until this command completes, so counting
  /// them against it would block the session.
  ///
  /// The lowest command is always applied. This adds at most one reply, because that reply is
  /// discarded before another command becomes the lowest. A session therefore holds less than
  /// [#MAX_SHARES_PER_SESSION] shares plus two replies, in whichever order its commands arrive.
  private boolean mayExceedShare(SessionState session, long sequence, long share) {
    if (settings.featureLevel() < EXCEED_SHARE_FEATURE_LEVEL) {
      return false;
    }
    return sequence == session.lowestWanted
        || (session.bytes < MAX_SHARES_PER_SESSION * share && session.bytesBelow(sequence) < share);
  }

  /// Caches the reply to a command that was just applied for the first time, so that a retry gets
  /// the same reply. Must be called before the next [#lookup].
  public void record(SessionHeader header, long index, Payload reply) {
    record(SessionHeaderView.of(header), index, reply);
  }

  /// Like [#record(SessionHeader, long, Payload)], for a header that was read in place.
  ///
  /// @return a hash of the reply and its command's index, session and sequence number
  public long record(SessionHeaderView header, long index, Payload reply) {
    SessionState session = newest;
    if (session == null || session.id != header.session()) {
      throw new IllegalStateException(
          "record() was called without a preceding lookup() for session " + header.session());
    }
    bytes.beforeChange(session);
    long replyHash = session.put(header.sequence(), index, reply);
    hash += replyHash;
    records.putReply(session, header.sequence(), index, reply);
    bytes.afterChange(session, settings.maxReplyBytes());
    evictLargestExcept(session);
    return replyHash;
  }

  /// Captures the table for a snapshot, in time proportional to the number of sessions. Replies are
  /// not copied.
  public SessionSnapshot capture() {
    List<SessionSnapshot.CapturedSession> all = new ArrayList<>(sessions.size());
    for (SessionState session = lruSentinel.next; session != lruSentinel; session = session.next) {
      all.add(session.capture());
    }
    return new SessionSnapshot(all);
  }

  /// Reads a table from a snapshot, with the settings of the snapshot's membership.
  public static SessionTable restore(GroupSettings settings, InputStream captured)
      throws IOException {
    SessionTable table = new SessionTable(settings);
    SessionSnapshot.read(captured, table::restore);
    table.oldestUse = table.lruSentinel.next.lastUsed;
    return table;
  }

  /// Loads a table from a durable state machine's records. Later changes go to `changes`.
  public static SessionTable load(
      GroupSettings settings, List<StateRecord> stored, SessionRecords changes) {
    SessionTable table = new SessionTable(settings);
    for (SessionRecords.StoredSession one : SessionRecords.read(stored)) {
      table.useCounter = one.useOrder() - 1;
      table.restore(one.id(), one.opening(), one.lastUsed(), one.lowestWanted(), one.replies());
    }
    table.oldestUse = table.lruSentinel.next.lastUsed;
    table.records = changes;
    return table;
  }

  /// Writes the entire table, and every later change, to `changes`.
  public void persistTo(SessionRecords changes) {
    records = changes;
    for (SessionState session = lruSentinel.next; session != lruSentinel; session = session.next) {
      records.markChanged(session);
      for (SessionSnapshot.Reply reply : session.capture().replies()) {
        records.putReply(session, reply.sequence(), reply.cached().index(), reply.cached().reply());
      }
    }
  }

  private void restore(
      long id,
      SessionOpening opening,
      long lastUsed,
      long lowestWanted,
      List<SessionSnapshot.Reply> replies) {
    SessionState session = new SessionState(id, opening, lastUsed);
    session.useOrder = ++useCounter;
    session.lowestWanted = lowestWanted;
    for (SessionSnapshot.Reply reply : replies) {
      hash += session.put(reply.sequence(), reply.cached().index(), reply.cached().reply());
    }
    hash += session.hash();
    session.linkBefore(lruSentinel);
    add(session);
    bytes.afterChange(session, settings.maxReplyBytes());
    newest = session;
  }

  /// The maximum number of consecutive commands per session whose replies the client may leave
  /// unacknowledged.
  public int maxReplies() {
    return settings.maxRepliesPerSession();
  }

  /// The number of open sessions.
  public int size() {
    return sessions.size();
  }

  /// The total size of the cached replies.
  long replyBytes() {
    return bytes.total();
  }

  /// A hash of the contents, equal on all replicas at the same index. Maintained incrementally.
  public long hash() {
    return hash;
  }

  private @Nullable SessionState use(SessionHeaderView header, long timeNanos) {
    SessionState session = newest;
    if (session == null || session.id != header.session()) {
      session = sessions.get(header.session());
    }
    if (session == null || !header.hasKey(session.key)) {
      return null; // a request with the wrong key must not keep the session alive
    }
    use(session, timeNanos);
    return session;
  }

  private void use(SessionState session, long timeNanos) {
    if (session != newest) {
      bytes.beforeChange(session);
      session.useOrder = ++useCounter;
      bytes.afterChange(session, settings.maxReplyBytes());
      session.unlink();
      session.linkBefore(lruSentinel);
      names.markUsed(session);
      newest = session;
    }
    if (session.lastUsed != timeNanos) {
      hash -= session.hash();
      session.lastUsed = timeNanos;
      hash += session.hash();
    }
    records.markChanged(session);
  }

  private void discard(SessionState session, long wanted) {
    records.deleteRepliesBelow(session, wanted);
    bytes.beforeChange(session);
    hash -= session.hash();
    hash -= session.discardBelow(wanted);
    hash += session.hash();
    bytes.afterChange(session, settings.maxReplyBytes());
  }

  private void expire(long timeNanos) {
    if (timeNanos - oldestUse < settings.sessionLifetimeNanos()) {
      return;
    }
    SessionState oldest = lruSentinel.next;
    while (oldest != lruSentinel
        && timeNanos - oldest.lastUsed >= settings.sessionLifetimeNanos()) {
      remove(oldest);
      oldest = lruSentinel.next;
    }
    oldestUse = oldest == lruSentinel ? timeNanos : oldest.lastUsed;
  }

  private void evict() {
    while (sessions.size() > settings.maxSessions()) {
      remove(lruSentinel.next);
    }
  }

  private void evictLargestExcept(@Nullable SessionState inUse) {
    while (bytes.total() > settings.maxReplyBytes()) {
      SessionState largest = bytes.largestExcept(inUse);
      if (largest == null) {
        return;
      }
      remove(largest);
    }
  }

  private void add(SessionState session) {
    sessions.put(session.id, session);
    byKey.put(session.key, session);
    names.add(session);
  }

  private void remove(SessionState session) {
    records.deleteSession(session);
    sessions.remove(session.id);
    byKey.remove(session.key, session);
    names.remove(session);
    session.unlink();
    bytes.beforeChange(session);
    if (newest == session) {
      newest = null;
    }
    hash -= session.hash() + session.discardBelow(Long.MAX_VALUE);
  }

  @SuppressWarnings("ReferenceEquality") // equals() would confuse the marker with an empty reply
  public static boolean isUnencodable(@Nullable Payload reply) {
    return reply == UNENCODABLE;
  }
}
