package io.bowline.raft.runtime.session;

import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.session.SessionTable.Verdict;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The client sessions of a group at one index, least recently used first, as stored in a snapshot
/// (docs/design/formats.md). Immutable: it shares the arrays of cached replies with the live
/// session table, which copies an array before modifying it.
public final class SessionSnapshot {
  static final int MAX_REPLIES = 1 << 20;

  /// Keeps every sequence number of a session below [Long#MAX_VALUE], so that loops end.
  static final long MAX_LOWEST_WANTED = Long.MAX_VALUE - MAX_REPLIES;

  private static final int MAX_REPLY_BYTES = 1 << 30;
  private static final int UNENCODABLE_LENGTH = -1;

  /// A stored session packs two numbers into one int: this many low bits hold its number of cached
  /// replies, and the rest hold the length of its client's name.
  private static final int COUNT_BITS = 24;

  /// One client session at the time of the snapshot. Its cached replies are in a ring buffer whose
  /// unused elements are null.
  static final class CapturedSession {
    private final long id;
    private final SessionKey key;
    private final String name;
    private final long lastUsed;
    private final long lowestWanted;
    private final long highest;
    private final @Nullable Payload[] ring;
    private final long[] indexes;

    CapturedSession(SessionState source, long highest, @Nullable Payload[] ring, long[] indexes) {
      this.id = source.id;
      this.key = source.key;
      this.name = source.name;
      this.lastUsed = source.lastUsed;
      this.lowestWanted = source.lowestWanted;
      this.highest = highest;
      this.ring = ring;
      this.indexes = indexes;
    }

    /// The cached replies, in sequence order.
    List<Reply> replies() {
      List<Reply> kept = new ArrayList<>();
      for (long ahead = 0; ahead < ring.length && ahead <= highest - lowestWanted; ahead++) {
        long sequence = lowestWanted + ahead;
        int slot = (int) (sequence & (ring.length - 1));
        Payload cached = ring[slot];
        if (cached != null) {
          kept.add(new Reply(sequence, new Verdict.Duplicate(indexes[slot], cached)));
        }
      }
      return kept;
    }
  }

  /// A cached reply and its sequence number.
  record Reply(long sequence, Verdict.Duplicate cached) {}

  /// Receives each session read from a snapshot.
  interface Receiver {
    void session(
        long id, SessionOpening opening, long lastUsed, long lowestWanted, List<Reply> replies);
  }

  private final List<CapturedSession> sessions;

  SessionSnapshot(List<CapturedSession> sessions) {
    this.sessions = sessions;
  }

  public void writeTo(OutputStream out) throws IOException {
    ByteBuffer fields = ByteBuffer.allocate(44).order(ByteOrder.LITTLE_ENDIAN);
    for (CapturedSession captured : sessions) {
      List<Reply> replies = captured.replies();
      fields.clear().putLong(captured.id).putLong(captured.key.high()).putLong(captured.key.low());
      fields.putLong(captured.lastUsed).putLong(captured.lowestWanted);
      fields.putInt(replies.size() | (captured.name.length() << COUNT_BITS));
      out.write(fields.array(), 0, fields.position());
      out.write(captured.name.getBytes(StandardCharsets.US_ASCII));
      for (Reply kept : replies) {
        Payload reply = kept.cached().reply();
        int length = SessionTable.isUnencodable(reply) ? UNENCODABLE_LENGTH : reply.length();
        fields.clear().putLong(kept.sequence()).putLong(kept.cached().index()).putInt(length);
        out.write(fields.array(), 0, fields.position());
        reply.writeTo(out::write);
      }
    }
  }

  /// Reads the output of [#writeTo] to the end of the stream, passing each session to the receiver.
  static void read(InputStream in, Receiver receiver) throws IOException {
    byte[] fields = new byte[44];
    for (int got = in.readNBytes(fields, 0, 44); got > 0; got = in.readNBytes(fields, 0, 44)) {
      ByteBuffer session = requireFullyRead(fields, got, 44);
      long id = session.getLong();
      SessionKey key = new SessionKey(session.getLong(), session.getLong());
      long lastUsed = session.getLong();
      long lowestWanted = session.getLong();
      int sizes = session.getInt();
      int count = sizes & ((1 << COUNT_BITS) - 1);

      if (count > MAX_REPLIES || lowestWanted < 1 || lowestWanted > MAX_LOWEST_WANTED) {
        throw new IOException(
            "session "
                + id
                + " in the snapshot has an invalid header: "
                + count
                + " replies from sequence "
                + lowestWanted);
      }
      String name = name(in, sizes >>> COUNT_BITS);
      List<Reply> replies = new ArrayList<>(Math.min(count, 4096));
      for (int i = 0; i < count; i++) {
        replies.add(reply(in, fields, lowestWanted));
      }
      receiver.session(id, new SessionOpening(key, name), lastUsed, lowestWanted, replies);
    }
  }

  private static String name(InputStream in, int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    String name =
        StandardCharsets.US_ASCII.decode(requireFullyRead(bytes, bytes.length, length)).toString();
    if (!SessionOpening.isName(name)) {
      throw new IOException(
          "a session in the snapshot has an invalid name of " + length + " bytes");
    }
    return name;
  }

  private static Reply reply(InputStream in, byte[] fields, long lowestWanted) throws IOException {
    ByteBuffer reply = requireFullyRead(fields, in.readNBytes(fields, 0, 20), 20);
    long sequence = reply.getLong();
    long index = reply.getLong();
    int length = reply.getInt();
    if (length < UNENCODABLE_LENGTH
        || length > MAX_REPLY_BYTES
        || sequence < lowestWanted
        || sequence - lowestWanted >= MAX_REPLIES) {
      throw new IOException(
          "reply "
              + sequence
              + " in the snapshot has an invalid sequence number or length ("
              + length
              + " bytes)");
    }
    if (length == UNENCODABLE_LENGTH) {
      return new Reply(sequence, new Verdict.Duplicate(index, SessionTable.UNENCODABLE));
    }
    byte[] bytes = in.readNBytes(length);
    requireFullyRead(bytes, bytes.length, length);
    return new Reply(sequence, new Verdict.Duplicate(index, Payload.of(bytes)));
  }

  private static ByteBuffer requireFullyRead(byte[] bytes, int got, int wanted)
      throws EOFException {
    if (got < wanted) {
      throw new EOFException("the session data in the snapshot is truncated");
    }
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
