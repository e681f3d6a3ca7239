package io.bowline.raft.runtime.session;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.SessionOpening;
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

/**
 * The sessions of a group at one index, least recently used first, as stored in a snapshot
 * (docs/design/formats.md). Immutable: the live table copies a shared reply ring before modifying
 * it.
 */
public final class SessionSnapshot {
  private static final int MOST_REPLIES = 1 << 20;
  private static final int MOST_REPLY_BYTES = 1 << 30;
  private static final int DID_NOT_ENCODE = -1;

  /** The reply count uses this many low bits of an int, and the name length uses the rest. */
  private static final int COUNT_BITS = 24;

  /** One captured session. Ring slots without a reply are null. */
  static final class One {
    private final long id;
    private final SessionKey key;
    private final String name;
    private final long lastUsed;
    private final long lowestWanted;
    private final long highest;
    private final Verdict.@Nullable Duplicate[] ring;

    One(SessionState of, long highest, Verdict.@Nullable Duplicate[] ring) {
      this.id = of.id;
      this.key = of.key;
      this.name = of.name;
      this.lastUsed = of.lastUsed;
      this.lowestWanted = of.lowestWanted;
      this.highest = highest;
      this.ring = ring;
    }

    /** The cached replies, in sequence order. */
    List<Reply> replies() {
      List<Reply> kept = new ArrayList<>();
      for (long ahead = 0; ahead < ring.length && ahead <= highest - lowestWanted; ahead++) {
        long sequence = lowestWanted + ahead;
        Verdict.Duplicate answered = ring[(int) (sequence & (ring.length - 1))];
        if (answered != null) {
          kept.add(new Reply(sequence, answered));
        }
      }
      return kept;
    }
  }

  /** A cached reply and its sequence number. */
  record Reply(long sequence, Verdict.Duplicate answered) {}

  /** Receives each session read from a snapshot. */
  interface Receiver {
    void session(
        long id, SessionOpening opening, long lastUsed, long lowestWanted, List<Reply> replies);
  }

  private final List<One> sessions;

  SessionSnapshot(List<One> sessions) {
    this.sessions = sessions;
  }

  public void writeTo(OutputStream out) throws IOException {
    ByteBuffer fields = ByteBuffer.allocate(44).order(ByteOrder.LITTLE_ENDIAN);
    for (One one : sessions) {
      List<Reply> replies = one.replies();
      fields.clear().putLong(one.id).putLong(one.key.high()).putLong(one.key.low());
      fields.putLong(one.lastUsed).putLong(one.lowestWanted);
      fields.putInt(replies.size() | (one.name.length() << COUNT_BITS));
      out.write(fields.array(), 0, fields.position());
      out.write(one.name.getBytes(StandardCharsets.US_ASCII));
      for (Reply kept : replies) {
        Payload reply = kept.answered().reply();
        int length = SessionTable.isUnencodable(reply) ? DID_NOT_ENCODE : reply.length();
        fields.clear().putLong(kept.sequence()).putLong(kept.answered().index()).putInt(length);
        out.write(fields.array(), 0, fields.position());
        reply.writeTo(out::write);
      }
    }
  }

  /**
   * Reads the output of {@link #writeTo} to the end of the stream, passing each session to the
   * receiver.
   */
  static void read(InputStream in, Receiver receiver) throws IOException {
    byte[] fields = new byte[44];
    for (int got = in.readNBytes(fields, 0, 44); got > 0; got = in.readNBytes(fields, 0, 44)) {
      ByteBuffer session = whole(fields, got, 44);
      long id = session.getLong();
      SessionKey key = new SessionKey(session.getLong(), session.getLong());
      long lastUsed = session.getLong();
      long lowestWanted = session.getLong();
      int sizes = session.getInt();
      int count = sizes & ((1 << COUNT_BITS) - 1);

      if (count > MOST_REPLIES || lowestWanted < 1) {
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
    String name = StandardCharsets.US_ASCII.decode(whole(bytes, bytes.length, length)).toString();
    if (!SessionOpening.isName(name)) {
      throw new IOException(
          "a session in the snapshot has an invalid name of " + length + " bytes");
    }
    return name;
  }

  private static Reply reply(InputStream in, byte[] fields, long lowestWanted) throws IOException {
    ByteBuffer reply = whole(fields, in.readNBytes(fields, 0, 20), 20);
    long sequence = reply.getLong();
    long index = reply.getLong();
    int length = reply.getInt();
    if (length < DID_NOT_ENCODE
        || length > MOST_REPLY_BYTES
        || sequence < lowestWanted
        || sequence - lowestWanted >= MOST_REPLIES) {
      throw new IOException(
          "reply "
              + sequence
              + " in the snapshot has an invalid sequence number or length ("
              + length
              + " bytes)");
    }
    if (length == DID_NOT_ENCODE) {
      return new Reply(sequence, new Verdict.Duplicate(index, SessionTable.UNENCODABLE));
    }
    byte[] bytes = in.readNBytes(length);
    whole(bytes, bytes.length, length);
    return new Reply(sequence, new Verdict.Duplicate(index, Payload.of(bytes)));
  }

  private static ByteBuffer whole(byte[] bytes, int got, int wanted) throws EOFException {
    if (got < wanted) {
      throw new EOFException("the session data in the snapshot is truncated");
    }
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
