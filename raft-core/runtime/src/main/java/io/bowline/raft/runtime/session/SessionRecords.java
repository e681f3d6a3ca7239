package io.bowline.raft.runtime.session;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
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

/// Converts changes to the client sessions into key-value records, which a state machine that
/// persists its own state stores for the library. Each session and each cached reply has its own
/// record, so a command writes two small records however many replies its session holds.
///
/// Owned by the apply stage.
public final class SessionRecords {
  /// Ignores all changes. Used when the state machine is not durable.
  static final SessionRecords NONE = new SessionRecords(false);

  static final byte SESSION = 2;
  static final byte REPLY = 3;
  private static final int KEY_BYTES = 17;
  private static final int UNENCODABLE_LENGTH = -1;

  private final boolean enabled;

  /// Modified sessions by ID, so that each is written once per batch.
  private final Map<Long, SessionState> changed = new LinkedHashMap<>();

  /// Pending reply writes and deletions, and session deletions.
  private final Map<RecordKey, StateRecord> records = new LinkedHashMap<>();

  private record RecordKey(byte kind, long session, long sequence) {
    byte[] key() {
      return ByteBuffer.allocate(KEY_BYTES).put(kind).putLong(session).putLong(sequence).array();
    }
  }

  private SessionRecords(boolean enabled) {
    this.enabled = enabled;
  }

  public SessionRecords() {
    this(true);
  }

  /// Marks a session as modified: it was opened or used, or its client acknowledged replies.
  void markChanged(SessionState session) {
    if (enabled) {
      changed.put(session.id, session);
    }
  }

  void putReply(SessionState session, long sequence, long index, Payload reply) {
    if (enabled) {
      RecordKey name = new RecordKey(REPLY, session.id, sequence);
      records.put(name, StateRecord.put(name.key(), encode(new Verdict.Duplicate(index, reply))));
    }
  }

  /// Deletes the session's replies below the given sequence number.
  void deleteRepliesBelow(SessionState session, long wanted) {
    if (enabled) {
      for (long next = session.lowestWanted; next < wanted && next <= session.highest(); next++) {
        if (session.get(next) != null) {
          delete(new RecordKey(REPLY, session.id, next));
        }
      }
    }
  }

  void deleteSession(SessionState session) {
    if (enabled) {
      deleteRepliesBelow(session, Long.MAX_VALUE);
      changed.remove(session.id);
      delete(new RecordKey(SESSION, session.id, 0));
    }
  }

  private void delete(RecordKey name) {
    records.put(name, StateRecord.delete(name.key()));
  }

  /// Returns and clears the changes since the last call.
  public List<StateRecord> drain() {
    List<StateRecord> all = new ArrayList<>(records.values());
    for (SessionState session : changed.values()) {
      all.add(StateRecord.put(new RecordKey(SESSION, session.id, 0).key(), encode(session)));
    }
    records.clear();
    changed.clear();
    return all;
  }

  private static byte[] encode(SessionState session) {
    return littleEndianBuffer(40 + session.name.length())
        .putLong(session.key.high())
        .putLong(session.key.low())
        .putLong(session.lastUsed)
        .putLong(session.useOrder)
        .putLong(session.lowestWanted)
        .put(session.name.getBytes(StandardCharsets.US_ASCII))
        .array();
  }

  private static byte[] encode(Verdict.Duplicate cached) {
    Payload reply = cached.reply();
    boolean isUnencodable = SessionTable.isUnencodable(reply);
    return littleEndianBuffer(12 + reply.length())
        .putLong(cached.index())
        .putInt(isUnencodable ? UNENCODABLE_LENGTH : reply.length())
        .put(reply.view())
        .array();
  }

  private static ByteBuffer littleEndianBuffer(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  // ---- loading

  /// A stored session, with its replies in sequence order.
  record StoredSession(
      long id,
      SessionOpening opening,
      long lastUsed,
      long useOrder,
      long lowestWanted,
      List<Reply> replies) {}

  /// Decodes the sessions in the records, least recently used first.
  ///
  /// @throws IllegalArgumentException if a record is malformed
  static List<StoredSession> read(List<StateRecord> stored) {
    Map<Long, StoredSession> sessions = new LinkedHashMap<>();
    for (StateRecord record : stored) {
      if (isOfKind(record, SESSION)) {
        StoredSession session = session(keyFields(record).getLong(), value(record));
        sessions.put(session.id(), session);
      }
    }
    for (StateRecord record : stored) {
      if (isOfKind(record, REPLY)) {
        ByteBuffer key = keyFields(record);
        StoredSession owner = sessions.get(key.getLong());
        if (owner == null) {
          throw new IllegalArgumentException(
              "a stored reply has no session record for the client session that it "
                  + "belongs to");
        }
        long sequence = key.getLong();
        if (sequence < 1 || sequence - owner.lowestWanted() >= SessionSnapshot.MAX_REPLIES) {
          throw new IllegalArgumentException(
              "a reply of session " + owner.id() + " has the invalid sequence number " + sequence);
        }
        owner.replies().add(new Reply(sequence, reply(value(record))));
      }
    }
    List<StoredSession> all = new ArrayList<>(sessions.values());
    all.sort(Comparator.comparingLong(StoredSession::useOrder));
    all.forEach(one -> one.replies().sort(Comparator.comparingLong(Reply::sequence)));
    return all;
  }

  private static boolean isOfKind(StateRecord record, byte kind) {
    return record.key().length > 0 && record.key()[0] == kind;
  }

  /// Returns the session ID and sequence number in a record's key.
  private static ByteBuffer keyFields(StateRecord record) {
    byte[] key = record.key();
    if (key.length < KEY_BYTES) {
      throw new IllegalArgumentException(
          "the key of a session record has only " + key.length + " bytes, which is too short");
    }
    return ByteBuffer.wrap(key).position(1);
  }

  /// Returns the record's value as a little-endian buffer. The record must not be a deletion.
  public static ByteBuffer value(StateRecord record) {
    byte[] value = record.value();
    if (value == null) {
      throw new IllegalArgumentException(
          "a stored record has no value: DurableState.stored must omit deleted records");
    }
    return ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static StoredSession session(long id, ByteBuffer in) {
    if (in.remaining() < 40) {
      throw new IllegalArgumentException(
          "the record of session "
              + id
              + " has only "
              + in.remaining()
              + " bytes, which is too short");
    }
    SessionKey key = new SessionKey(in.getLong(), in.getLong());
    String name = StandardCharsets.US_ASCII.decode(in.duplicate().position(40)).toString();
    long lastUsed = in.getLong();
    long useOrder = in.getLong();
    long lowestWanted = in.getLong();
    if (lowestWanted < 1 || lowestWanted > SessionSnapshot.MAX_LOWEST_WANTED) {
      throw new IllegalArgumentException(
          "the record of session " + id + " has the invalid sequence number " + lowestWanted);
    }
    return new StoredSession(
        id, new SessionOpening(key, name), lastUsed, useOrder, lowestWanted, new ArrayList<>());
  }

  private static Verdict.Duplicate reply(ByteBuffer in) {
    if (in.remaining() < 12) {
      throw new IllegalArgumentException(
          "a reply record has only " + in.remaining() + " bytes, which is too short");
    }
    long index = in.getLong();
    int length = in.getInt();
    if (length != in.remaining() && length != UNENCODABLE_LENGTH) {
      throw new IllegalArgumentException(
          "a reply record declares " + length + " bytes but contains " + in.remaining());
    }
    if (length == UNENCODABLE_LENGTH) {
      return new Verdict.Duplicate(index, SessionTable.UNENCODABLE);
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new Verdict.Duplicate(index, Payload.of(bytes));
  }
}
