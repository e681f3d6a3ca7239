package io.bowline.raft.runtime.session;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.SessionOpening;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.session.SessionSnapshot.Reply;
import io.bowline.raft.runtime.session.SessionTable.Verdict;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Converts session table changes into records for a durable state machine. Each session and each
 * reply has its own record, so a command writes two small records however many replies its session
 * holds.
 *
 * <p>Owned by the apply stage.
 */
public final class SessionRecords {
  /** Ignores all changes. Used when the state machine is not durable. */
  static final SessionRecords NONE = new SessionRecords(false);

  static final byte SESSION = 2;
  static final byte REPLY = 3;
  private static final int DID_NOT_ENCODE = -1;

  private final boolean isKept;

  /** Modified sessions by ID, so that each is written once per batch. */
  private final Map<Long, SessionState> changed = new LinkedHashMap<>();

  /** Pending reply writes and deletions, and session deletions. */
  private final Map<Name, StateRecord> records = new LinkedHashMap<>();

  private record Name(byte kind, long session, long sequence) {
    byte[] key() {
      return ByteBuffer.allocate(17).put(kind).putLong(session).putLong(sequence).array();
    }
  }

  private SessionRecords(boolean isKept) {
    this.isKept = isKept;
  }

  public SessionRecords() {
    this(true);
  }

  /** Marks a session as modified: it was opened or used, or its client acknowledged replies. */
  void changed(SessionState session) {
    if (isKept) {
      changed.put(session.id, session);
    }
  }

  void answered(SessionState session, long sequence, Verdict.Duplicate answered) {
    if (isKept) {
      Name name = new Name(REPLY, session.id, sequence);
      records.put(name, StateRecord.put(name.key(), encode(answered)));
    }
  }

  /** Deletes the session's replies below the given sequence number. */
  void forgets(SessionState session, long wanted) {
    if (isKept) {
      for (long next = session.lowestWanted; next < wanted && next <= session.highest(); next++) {
        if (session.get(next) != null) {
          delete(new Name(REPLY, session.id, next));
        }
      }
    }
  }

  void removed(SessionState session) {
    if (isKept) {
      forgets(session, Long.MAX_VALUE);
      changed.remove(session.id);
      delete(new Name(SESSION, session.id, 0));
    }
  }

  private void delete(Name name) {
    records.put(name, StateRecord.delete(name.key()));
  }

  /** Returns and clears the changes since the last call. */
  public List<StateRecord> take() {
    List<StateRecord> all = new ArrayList<>(records.values());
    for (SessionState session : changed.values()) {
      all.add(StateRecord.put(new Name(SESSION, session.id, 0).key(), encode(session)));
    }
    records.clear();
    changed.clear();
    return all;
  }

  private static byte[] encode(SessionState session) {
    return little(40 + session.name.length())
        .putLong(session.key.high())
        .putLong(session.key.low())
        .putLong(session.lastUsed)
        .putLong(session.used)
        .putLong(session.lowestWanted)
        .put(session.name.getBytes(StandardCharsets.US_ASCII))
        .array();
  }

  private static byte[] encode(Verdict.Duplicate answered) {
    Payload reply = answered.reply();
    boolean isUnencodable = SessionTable.isUnencodable(reply);
    return little(12 + reply.length())
        .putLong(answered.index())
        .putInt(isUnencodable ? DID_NOT_ENCODE : reply.length())
        .put(reply.view())
        .array();
  }

  private static ByteBuffer little(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  // ---- loading

  /** A stored session, with its replies in sequence order. */
  record Stored(
      long id,
      SessionOpening opening,
      long lastUsed,
      long used,
      long lowestWanted,
      List<Reply> replies) {}

  /**
   * Decodes the sessions in the records, least recently used first.
   *
   * @throws IllegalArgumentException if a record is malformed
   */
  static List<Stored> read(List<StateRecord> stored) {
    Map<Long, Stored> sessions = new LinkedHashMap<>();
    for (StateRecord record : stored) {
      if (record.key()[0] == SESSION) {
        Stored session = session(ByteBuffer.wrap(record.key(), 1, 16).getLong(), value(record));
        sessions.put(session.id(), session);
      }
    }
    for (StateRecord record : stored) {
      if (record.key()[0] == REPLY) {
        ByteBuffer key = ByteBuffer.wrap(record.key(), 1, 16);
        Stored of = sessions.get(key.getLong());
        if (of == null) {
          throw new IllegalArgumentException("a stored reply has no session record");
        }
        of.replies().add(new Reply(key.getLong(), reply(value(record))));
      }
    }
    List<Stored> all = new ArrayList<>(sessions.values());
    all.sort(Comparator.comparingLong(Stored::used));
    all.forEach(one -> one.replies().sort(Comparator.comparingLong(Reply::sequence)));
    return all;
  }

  /** Returns the record's value as a little-endian buffer. The record must not be a deletion. */
  public static ByteBuffer value(StateRecord record) {
    byte[] value = record.value();
    if (value == null) {
      throw new IllegalArgumentException("a stored record has no value");
    }
    return ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static Stored session(long id, ByteBuffer in) {
    if (in.remaining() < 40) {
      throw new IllegalArgumentException(
          "the record of session " + id + " has only " + in.remaining() + " bytes");
    }
    SessionKey key = new SessionKey(in.getLong(), in.getLong());
    String name = StandardCharsets.US_ASCII.decode(in.duplicate().position(40)).toString();
    return new Stored(
        id,
        new SessionOpening(key, name),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        new ArrayList<>());
  }

  private static Verdict.Duplicate reply(ByteBuffer in) {
    if (in.remaining() < 12) {
      throw new IllegalArgumentException("a reply record has only " + in.remaining() + " bytes");
    }
    long index = in.getLong();
    int length = in.getInt();
    if (length != in.remaining() && length != DID_NOT_ENCODE) {
      throw new IllegalArgumentException(
          "a reply record declares " + length + " bytes but contains " + in.remaining());
    }
    if (length == DID_NOT_ENCODE) {
      return new Verdict.Duplicate(index, SessionTable.UNENCODABLE);
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new Verdict.Duplicate(index, Payload.of(bytes));
  }
}
