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
 * The changes of a session table as records for a state machine that is durable by itself: one for
 * each session, and one for each reply, so that a command costs two small ones however much its
 * session keeps. Confined to the apply stage.
 */
public final class SessionRecords {
  /** For a table whose changes nobody stores. */
  static final SessionRecords NONE = new SessionRecords(false);

  static final byte SESSION = 2;
  static final byte REPLY = 3;
  private static final int DID_NOT_ENCODE = -1;

  private final boolean isKept;

  /** By id: a session changes with each of its commands, and is written once. */
  private final Map<Long, SessionState> changed = new LinkedHashMap<>();

  /** By session and sequence, or by session alone where that goes. */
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

  /** It was opened, used, or wants less than before. */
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

  /** Its replies below that sequence go. */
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

  /** All changes since the last call. */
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

  // ---- read back

  /** A session as it was stored, with its replies by growing sequence. */
  record Stored(
      long id,
      SessionOpening opening,
      long lastUsed,
      long used,
      long lowestWanted,
      List<Reply> replies) {}

  /**
   * The sessions among these records, least recently used first.
   *
   * @throws IllegalArgumentException if one of them cannot be read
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
          throw new IllegalArgumentException("a reply is stored whose session is not");
        }
        of.replies().add(new Reply(key.getLong(), reply(value(record))));
      }
    }
    List<Stored> all = new ArrayList<>(sessions.values());
    all.sort(Comparator.comparingLong(Stored::used));
    all.forEach(one -> one.replies().sort(Comparator.comparingLong(Reply::sequence)));
    return all;
  }

  /** Of a record that is there. */
  public static ByteBuffer value(StateRecord record) {
    byte[] value = record.value();
    if (value == null) {
      throw new IllegalArgumentException("a record without a value is stored");
    }
    return ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static Stored session(long id, ByteBuffer in) {
    if (in.remaining() < 40) {
      throw new IllegalArgumentException("session " + id + " has " + in.remaining() + " bytes");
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
      throw new IllegalArgumentException("a reply has " + in.remaining() + " bytes");
    }
    long index = in.getLong();
    int length = in.getInt();
    if (length != in.remaining() && length != DID_NOT_ENCODE) {
      throw new IllegalArgumentException(
          "a reply of " + length + " bytes is stored in " + in.remaining());
    }
    if (length == DID_NOT_ENCODE) {
      return new Verdict.Duplicate(index, SessionTable.UNENCODABLE);
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new Verdict.Duplicate(index, Payload.of(bytes));
  }
}
