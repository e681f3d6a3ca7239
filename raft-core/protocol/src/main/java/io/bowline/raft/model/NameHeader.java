package io.bowline.raft.model;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.util.Optional;

/// The start of a typed request or reply: a magic number, the length of the type's name in one
/// byte, and the name. Logs and sessions store these headers, so the format must never change.
enum NameHeader {
  // The byte 0xFF never occurs in UTF-8, and cannot begin a protobuf message.
  QUERY(0xFF425151),
  QUERY_REPLY(0xFF425141),
  COMMAND(0xFF424351),
  COMMAND_REPLY(0xFF424341),
  COMMAND_REJECTION(0xFF424352);

  private static final int NAME_OFFSET = Integer.BYTES + 1;

  private final int magic;

  NameHeader(int magic) {
    this.magic = magic;
  }

  static void requireValidName(String kind, String name) {
    if (!name.matches("[\\w.-]{1,64}")) {
      throw new IllegalArgumentException(
          kind
              + " name '"
              + name
              + "' is invalid: use 1 to 64 ASCII letters, digits, dots, dashes or underscores");
    }
  }

  /// Returns the name, or empty if the bytes lack this header. Does not move the position.
  Optional<String> nameIn(ByteBuffer encoded) {
    ByteBuffer bytes = encoded.slice();
    if (bytes.remaining() < NAME_OFFSET || bytes.getInt() != magic) {
      return Optional.empty();
    }
    int length = Byte.toUnsignedInt(bytes.get());
    return length > bytes.remaining()
        ? Optional.empty()
        : Optional.of(US_ASCII.decode(bytes.slice(NAME_OFFSET, length)).toString());
  }

  /// Like [#nameIn], but returns the bytes that follow the name.
  Optional<ByteBuffer> bodyIn(ByteBuffer encoded) {
    return nameIn(encoded).map(name -> encoded.slice().position(NAME_OFFSET + name.length()));
  }

  /// Returns a codec that adds this header, and throws `problem` for bytes without it.
  <T> Codec<T> prefix(String name, Codec<T> codec, String problem) {
    byte[] header =
        ByteBuffer.allocate(NAME_OFFSET + name.length())
            .putInt(magic)
            .put((byte) name.length())
            .put(name.getBytes(US_ASCII))
            .array();
    return Codec.of(
        value -> {
          byte[] body = requireNonNull(codec.encode(value), "the type's codec returned null");
          return ByteBuffer.allocate(header.length + body.length).put(header).put(body).array();
        },
        bytes -> {
          int start = bytes.position();
          int bodyLength = bytes.remaining() - header.length;
          if (bodyLength < 0
              || !bytes.slice(start, header.length).equals(ByteBuffer.wrap(header))) {
            throw new IllegalArgumentException(problem);
          }
          return codec.decode(bytes.slice(start + header.length, bodyLength));
        });
  }
}
