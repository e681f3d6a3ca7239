package io.bowline.raft.protocol;

import io.bowline.raft.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// The payload of the entry that opens a session.
///
/// @param name the client's identity from its certificate or token, in printable ASCII; empty if
///   the client is unauthenticated
public record SessionOpening(SessionKey key, String name) {
  /// The maximum length of a client name.
  public static final int MAX_NAME_BYTES = 127;

  /// Throws [IllegalArgumentException] if the name is invalid.
  public SessionOpening {
    if (!isName(name)) {
      throw new IllegalArgumentException(
          "the client name of a session is not printable ASCII of at most "
              + MAX_NAME_BYTES
              + " bytes");
    }
  }

  /// Returns whether the text is printable ASCII of at most [#MAX_NAME_BYTES] characters.
  public static boolean isName(String text) {
    return text.length() <= MAX_NAME_BYTES && text.chars().allMatch(c -> c >= ' ' && c <= '~');
  }

  /// Encodes the key followed by the name.
  public Payload payload() {
    ByteBuffer out = ByteBuffer.allocate(SessionKey.BYTES + name.length());
    key.encode(out);
    return Payload.of(out.put(name.getBytes(StandardCharsets.US_ASCII)).array());
  }

  /// Decodes the output of [#payload]. Throws [IllegalArgumentException] if it is malformed.
  public static SessionOpening decode(ByteBuffer payload) {
    ByteBuffer in = payload.slice();
    int keyBytes = Math.min(in.remaining(), SessionKey.BYTES);
    SessionKey key = SessionKey.decode(in.slice(0, keyBytes));
    return new SessionOpening(
        key, StandardCharsets.US_ASCII.decode(in.position(keyBytes)).toString());
  }
}
