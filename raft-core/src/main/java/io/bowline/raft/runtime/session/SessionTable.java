package io.bowline.raft.runtime.session;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionHeader;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.SessionOpening;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a group and the replies they may still ask for (thesis §6.3). Replicated state:
 * called for entries as they are applied, in the order of the log and with their replicated time,
 * and by nothing else; so it is the same on every replica at every index.
 *
 * <p>A sequence is applied at most once as long as its session lives: what was answered is kept
 * until the client says, by {@code lowestWanted}, that it will not ask again, and what lies below
 * that is never applied any more. A client may be {@code maxRepliesPerSession} ahead of the lowest
 * it wants, and one session keeps at most a sixteenth of {@code maxReplyBytes} before its next
 * command: beyond that a command is not applied, so that the replies are bounded and none has to be
 * forgotten early. Only if all sessions together keep more than {@code maxReplyBytes} the one that
 * keeps most goes.
 *
 * <p>A session is named by its index and by what its opener has drawn. A request with the second
 * one wrong names none, and moves nothing.
 *
 * <p>The order of last use is the log's: the replicated time never falls along it, and sessions
 * used at the same time are told apart by who was used first. What counts of a reply is its length
 * as it is kept, which is the same on every replica as long as its codec gives the same bytes.
 */
public final class SessionTable {
  /** Stands in for a reply that the codec failed to encode. Compared by identity. */
  public static final Payload UNENCODABLE = Payload.of(new byte[0]);

  /** The table's word on a command before it is applied. */
  public sealed interface Verdict {
    /** It was applied at {@code index} and answered so: not to be applied again. */
    record Duplicate(long index, Payload reply) implements Verdict {}

    /** Its session keeps too many bytes of replies: not applied now, it may come again. */
    record OverBytes(long allowed, long kept) implements Verdict {}

    /** The verdicts that carry nothing. */
    enum Plain implements Verdict {
      /** Not applied so far: apply it, then {@link SessionTable#record} its reply. */
      FRESH,
      /** The session is not known (any more); whether it was applied cannot be told here. */
      EXPIRED,
      /** Below what its client still wants, which gave it up: never to be applied. */
      FORGOTTEN,
      /** Too far above the lowest its client wants: not applied now, it may come again. */
      BEYOND_WINDOW
    }
  }

  /** One session keeps at most this part of all bytes of replies. */
  private static final int SHARE = 16;

  /** A session that was used so lately makes way for no new one. */
  private static final long LATELY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<Long, SessionState> sessions = new LinkedHashMap<>();

  /** An opening that is asked again gives the session that it gave before. */
  private final Map<SessionKey, SessionState> byKey = new LinkedHashMap<>();

  /** In the order of last use, in a ring: behind it stands the oldest, before it the newest. */
  private final SessionState ends = new SessionState(0, new SessionKey(0, 0), 0);

  private final SessionNameIndex names = new SessionNameIndex();
  private final ReplySizeTracker bytes = new ReplySizeTracker(sessions.values());

  /** The one used last; it needs no look-up and no move. */
  private @Nullable SessionState newest;

  /** No session was used last before this time. */
  private long oldestUse;

  /** How often another session than the one before was used. */
  private long uses;

  private GroupSettings settings;
  private long hash;
  private SessionRecords records = SessionRecords.NONE;

  public SessionTable(GroupSettings settings) {
    this.settings = settings;
  }

  public GroupSettings settings() {
    return settings;
  }

  /** Takes the bounds of a membership that is applied; what is over them goes at once. */
  public void settings(GroupSettings changed) {
    settings = changed;
    evict();
    evictLargestBut(null);
  }

  /**
   * Opens the session of the entry at {@code index}, or uses the one that was opened with that key:
   * a client that asks again, because no answer came, must not take the others' room. At the bound
   * another one goes; where none may, none is opened, and the answer says why.
   */
  public Refusal.@Nullable Overloaded open(long index, SessionOpening opening, long timeNanos) {
    expire(timeNanos);
    SessionState before = byKey.get(opening.key());
    if (before != null) {
      use(before, timeNanos);
      return null;
    }
    if (sessions.size() >= settings.maxSessions()) {
      SessionState goes = makesWay(opening, timeNanos);
      if (goes == null) {
        return new Refusal.Overloaded("maxSessions", settings.maxSessions(), sessions.size());
      }
      remove(goes);
    }
    SessionState opened = new SessionState(index, opening, timeNanos);
    opened.used = ++uses;
    opened.putBefore(ends);
    add(opened);
    newest = opened;
    hash += opened.mark();
    bytes.changed(opened, settings.maxReplyBytes());
    records.changed(opened);
    return null;
  }

  /** A flood under a name ends that name's sessions; one without a name ends none that works. */
  private @Nullable SessionState makesWay(SessionOpening opening, long timeNanos) {
    SessionState oldest = ends.next;
    boolean isIdle = timeNanos - oldest.lastUsed >= LATELY_NANOS;
    if (opening.name().isEmpty() || (isIdle && !oldest.isNamed())) {
      return isIdle ? oldest : null;
    }
    return names.leastUsedOfTheMost(oldest);
  }

  /** Which session {@link #open} has given for that key. */
  public long opened(SessionKey key) {
    SessionState session = byKey.get(key);
    if (session == null) {
      throw new IllegalStateException("no session was opened with that key");
    }
    return session.id;
  }

  /** Ends a session; says whether it lived. */
  public boolean close(SessionHeader header, long timeNanos) {
    expire(timeNanos);
    SessionState closed = sessions.get(header.session());
    if (closed == null || !closed.key.equals(header.key())) {
      return false;
    }
    remove(closed);
    return true;
  }

  /** Judges a command, which counts as a use of its session whatever the verdict. */
  public Verdict lookup(SessionHeader header, long timeNanos) {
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
    Verdict.Duplicate answered = session.get(header.sequence());
    if (answered != null) {
      return answered;
    }
    if (header.sequence() - session.lowestWanted >= settings.maxRepliesPerSession()) {
      return Verdict.Plain.BEYOND_WINDOW;
    }
    long share = settings.maxReplyBytes() / SHARE;
    return session.bytes < share
        ? Verdict.Plain.FRESH
        : new Verdict.OverBytes(share, session.bytes);
  }

  /** Keeps the reply to a command that was fresh; before the next look-up. */
  public void record(SessionHeader header, long index, Payload reply) {
    SessionState session = newest;
    if (session == null || session.id != header.session()) {
      throw new IllegalStateException("no look-up came before the record of " + header);
    }
    Verdict.Duplicate answered = new Verdict.Duplicate(index, reply);
    bytes.changing(session);
    hash += session.put(header.sequence(), answered);
    records.answered(session, header.sequence(), answered);
    bytes.changed(session, settings.maxReplyBytes());
    evictLargestBut(session);
  }

  /** All of it as it is now, for a snapshot: work for each session, and none for a reply. */
  public SessionSnapshot capture() {
    List<SessionSnapshot.One> all = new ArrayList<>(sessions.size());
    for (SessionState session = ends.next; session != ends; session = session.next) {
      all.add(session.capture());
    }
    return new SessionSnapshot(all);
  }

  /** The table that a snapshot's sessions give, under the settings of its membership. */
  public static SessionTable restore(GroupSettings settings, InputStream captured)
      throws IOException {
    SessionTable table = new SessionTable(settings);
    SessionSnapshot.read(captured, table::restore);
    table.oldestUse = table.ends.next.lastUsed;
    return table;
  }

  /** The table that these records of a state machine give, to which it tells its changes. */
  public static SessionTable load(
      GroupSettings settings, List<StateRecord> stored, SessionRecords to) {
    SessionTable table = new SessionTable(settings);
    for (SessionRecords.Stored one : SessionRecords.read(stored)) {
      table.uses = one.used() - 1;
      table.restore(one.id(), one.opening(), one.lastUsed(), one.lowestWanted(), one.replies());
    }
    table.oldestUse = table.ends.next.lastUsed;
    table.records = to;
    return table;
  }

  /** Tells all that is here, and from now on each change. */
  public void keep(SessionRecords to) {
    records = to;
    for (SessionState session = ends.next; session != ends; session = session.next) {
      records.changed(session);
      for (SessionSnapshot.Reply reply : session.capture().replies()) {
        records.answered(session, reply.sequence(), reply.answered());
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
    session.used = ++uses;
    session.lowestWanted = lowestWanted;
    for (SessionSnapshot.Reply reply : replies) {
      hash += session.put(reply.sequence(), reply.answered());
    }
    hash += session.mark();
    session.putBefore(ends);
    add(session);
    bytes.changed(session, settings.maxReplyBytes());
    newest = session;
  }

  /** How far a client may be ahead of the lowest it wants. */
  public int maxReplies() {
    return settings.maxRepliesPerSession();
  }

  /** How many sessions live. */
  public int size() {
    return sessions.size();
  }

  /** How many bytes their replies have. */
  long replyBytes() {
    return bytes.total();
  }

  /** Two tables that hold the same have the same; kept up to date, so it costs nothing to ask. */
  public long hash() {
    return hash;
  }

  private @Nullable SessionState use(SessionHeader header, long timeNanos) {
    SessionState session = newest;
    if (session == null || session.id != header.session()) {
      session = sessions.get(header.session());
    }
    if (session == null || !session.key.equals(header.key())) {
      return null; // a stranger's guess is no use of it
    }
    use(session, timeNanos);
    return session;
  }

  private void use(SessionState session, long timeNanos) {
    if (session != newest) {
      bytes.changing(session);
      session.used = ++uses;
      bytes.changed(session, settings.maxReplyBytes());
      session.unlink();
      session.putBefore(ends);
      names.used(session);
      newest = session;
    }
    if (session.lastUsed != timeNanos) {
      hash -= session.mark();
      session.lastUsed = timeNanos;
      hash += session.mark();
    }
    records.changed(session);
  }

  private void discard(SessionState session, long wanted) {
    records.forgets(session, wanted);
    bytes.changing(session);
    hash -= session.mark();
    hash -= session.discardBelow(wanted);
    hash += session.mark();
    bytes.changed(session, settings.maxReplyBytes());
  }

  private void expire(long timeNanos) {
    if (timeNanos - oldestUse < settings.sessionLifetimeNanos()) {
      return;
    }
    SessionState oldest = ends.next;
    while (oldest != ends && timeNanos - oldest.lastUsed >= settings.sessionLifetimeNanos()) {
      remove(oldest);
      oldest = ends.next;
    }
    oldestUse = oldest == ends ? timeNanos : oldest.lastUsed;
  }

  private void evict() {
    while (sessions.size() > settings.maxSessions()) {
      remove(ends.next);
    }
  }

  private void evictLargestBut(@Nullable SessionState inUse) {
    while (bytes.total() > settings.maxReplyBytes()) {
      SessionState largest = bytes.largestBut(inUse);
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
    records.removed(session);
    sessions.remove(session.id);
    byKey.remove(session.key, session);
    names.remove(session);
    session.unlink();
    bytes.changing(session);
    if (newest == session) {
      newest = null;
    }
    hash -= session.mark() + session.discardBelow(Long.MAX_VALUE);
  }

  @SuppressWarnings("ReferenceEquality")
  public // a real reply may be empty too
  static boolean isUnencodable(@Nullable Payload reply) {
    return reply == UNENCODABLE;
  }
}
