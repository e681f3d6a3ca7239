package io.bowline.raft.examples.plugins.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// One unit on a stream: the type's code (1 byte), the body's length (4 bytes) and the body.
final class Frame {
  /// The kinds of frame.
  enum Type {
    /// Empty. Shows that the sender is alive.
    PING(1),
    /// The sender's last frame. The text is the error, or empty for a normal close.
    CLOSE(2),
    /// The first frame from a peer, a [PeerHello].
    PEER_HELLO(3),
    /// The first frame from a client is empty. The node's answer has its cluster ID.
    CLIENT_HELLO(4),
    /// The reason why the sender refuses the group.
    REFUSAL(5),
    // WireCodec encodes the remaining bodies.
    HANDSHAKE(6),
    MESSAGE(7),
    REQUESTS(8),
    REPLIES(9);

    final int code;

    Type(int code) {
      this.code = code;
    }

    static @Nullable Type of(int code) {
      for (Type type : values()) {
        if (type.code == code) {
          return type;
        }
      }
      return null;
    }
  }

  /// Fits a hello, and a text of [#MAX_TEXT_LENGTH] characters.
  static final int MAX_TEXT_BYTES = 2_048;

  private static final int MAX_TEXT_LENGTH = 500;

  final Type type;
  final byte[] body;

  Frame(Type type, byte[] body) {
    this.type = type;
    this.body = body;
  }

  Frame(Type type, String text) {
    this(type, sanitize(text).getBytes(UTF_8));
  }

  /// Returns the body as text that is safe to log.
  String text() {
    return sanitize(new String(body, 0, Math.min(body.length, MAX_TEXT_BYTES), UTF_8));
  }

  /// Returns this frame, or throws if the protocol requires another type here.
  Frame require(Type expected) throws IOException {
    if (type != expected) {
      throw new IOException("expected a frame of type " + expected + ", but received " + type);
    }
    return this;
  }

  private static String sanitize(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT_LENGTH)).replaceAll("\\p{Cc}", "?");
  }
}
