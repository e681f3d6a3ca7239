package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The payload of the entry that opens a session.
 *
 * @param name of its opener, as a certificate or a token has proved it: printable ASCII; empty
 *     where nothing was proved
 */
public record SessionOpening(SessionKey key, String name) {
  /** So long is a name at most. */
  public static final int MAX_NAME_BYTES = 127;

  /** Refuses what is no name. */
  public SessionOpening {
    if (!isName(name)) {
      throw new IllegalArgumentException(
          "the name of a session is not printable ASCII of at most " + MAX_NAME_BYTES + " bytes");
    }
  }

  /** Whether a session can have that name. */
  public static boolean isName(String text) {
    return text.length() <= MAX_NAME_BYTES && text.chars().allMatch(c -> c >= ' ' && c <= '~');
  }

  /** The key, and behind it the name. */
  public Payload payload() {
    ByteBuffer out = ByteBuffer.allocate(SessionKey.BYTES + name.length());
    key.encode(out);
    return Payload.of(out.put(name.getBytes(StandardCharsets.US_ASCII)).array());
  }

  /** Reads what {@link #payload} wrote; throws IllegalArgumentException on anything else. */
  public static SessionOpening decode(ByteBuffer payload) {
    ByteBuffer in = payload.slice();
    int keyBytes = Math.min(in.remaining(), SessionKey.BYTES);
    SessionKey key = SessionKey.decode(in.slice(0, keyBytes));
    return new SessionOpening(
        key, StandardCharsets.US_ASCII.decode(in.position(keyBytes)).toString());
  }
}
