package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Implements [Codec#optional]. Logs and tables store its format, which must never change.
record OptionalCodec<T>(Codec<T> values) implements Codec<Optional<T>> {
  private static final byte PRESENT = 1;

  @Override
  public byte[] encode(Optional<T> value) {
    if (value.isEmpty()) {
      return new byte[0];
    }
    byte[] body = values.encode(value.get());
    return ByteBuffer.allocate(1 + body.length).put(PRESENT).put(body).array();
  }

  @Override
  public Optional<T> decode(ByteBuffer bytes) {
    if (!bytes.hasRemaining()) {
      return Optional.empty();
    }
    if (bytes.get() != PRESENT) {
      throw new IllegalArgumentException(
          "an optional value must start with the byte 1: encode it with Codec.optional");
    }
    return Optional.of(values.decode(bytes.slice()));
  }

  @Override
  public void checkType() {
    values.checkType();
  }

  @Override
  public Codec<Optional<T>> forStorage() {
    return new OptionalCodec<>(Codec.withStorageFallback(values));
  }

  @Override
  public Codec<Optional<T>> forReplies() {
    return new OptionalCodec<>(Codec.withReplyFallback(values));
  }
}
