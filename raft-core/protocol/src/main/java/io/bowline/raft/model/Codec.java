package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/// Converts an application type to and from bytes. Implementations must be thread-safe, and
/// deterministic because each replica decodes commands independently.
///
/// @param <T> the application type
public interface Codec<T> {
  /// Encodes a value. The library takes ownership of the returned array.
  byte[] encode(T value);

  /// Decodes a value; must not return null. The buffer is read-only and valid only during the call.
  /// If decoding a command throws, the command is not proposed.
  T decode(ByteBuffer bytes);

  /// Returns the codec for bytes that the service itself encoded: table values and replies. A limit
  /// that protects the group from a bad request would make such a value unreadable after it was
  /// committed, so the result should lift those limits. Bowline uses it only to decode bytes that
  /// this codec has refused, and ignores it for a dynamic proxy. A codec that wraps another should
  /// return a wrapper of the other codec's variant.
  ///
  /// @return this codec, by default
  default Codec<T> forStorage() {
    return this;
  }

  /// Returns the codec as tables use it: if it throws for some bytes, its [#forStorage] variant
  /// decodes them. If that fails too, the first exception is thrown.
  static <T> Codec<T> withStorageFallback(Codec<T> codec) {
    return new StorageCodec<>(codec, List.of(Codec::forStorage));
  }

  /// Returns the codec for a reply that both this codec and its [#forStorage] variant have refused.
  /// Bowline never uses it for a command or a table, so it may skip the fields that a newer version
  /// of the service has added.
  ///
  /// @return this codec, by default
  default Codec<T> forReplies() {
    return this;
  }

  /// Returns the codec as callers use it for replies: like [#withStorageFallback], but the
  /// [#forReplies] variant is tried last.
  static <T> Codec<T> withReplyFallback(Codec<T> codec) {
    return new StorageCodec<>(codec, List.of(Codec::forStorage, Codec::forReplies));
  }

  /// Throws if [#encode] cannot preserve the values of this codec's type. Bowline calls it when the
  /// codec is declared for a request, a reply or a table. A codec that wraps another should forward
  /// the call. By default, it does nothing.
  ///
  /// @throws IllegalArgumentException if a value could read back changed
  default void checkType() {}

  /// Creates a codec from two deterministic, thread-safe functions.
  static <T> Codec<T> of(
      Function<? super T, byte[]> encoder, Function<ByteBuffer, ? extends T> decoder) {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) {
        return encoder.apply(value);
      }

      @Override
      public T decode(ByteBuffer bytes) {
        return decoder.apply(bytes);
      }
    };
  }

  /// Returns a codec for UTF-8 strings.
  static Codec<String> utf8() {
    return new Codec<>() {
      @Override
      public byte[] encode(String value) {
        return value.getBytes(StandardCharsets.UTF_8);
      }

      @Override
      public String decode(ByteBuffer bytes) {
        return StandardCharsets.UTF_8.decode(bytes).toString();
      }
    };
  }

  /// Returns a codec that encodes a long as eight big-endian bytes.
  static Codec<Long> int64() {
    return new Codec<>() {
      @Override
      public byte[] encode(Long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
      }

      @Override
      public Long decode(ByteBuffer bytes) {
        return bytes.getLong();
      }
    };
  }

  /// Returns a codec that copies byte arrays unchanged.
  static Codec<byte[]> bytes() {
    return new Codec<>() {
      @Override
      public byte[] encode(byte[] value) {
        return value.clone();
      }

      @Override
      public byte[] decode(ByteBuffer bytes) {
        byte[] value = new byte[bytes.remaining()];
        bytes.get(value);
        return value;
      }
    };
  }

  /// Returns a codec that encodes a boolean as one byte, 0 or 1.
  static Codec<Boolean> bool() {
    return of(
        value -> new byte[] {(byte) (value ? 1 : 0)},
        bytes -> {
          int value = bytes.remaining() == 1 ? bytes.get() : -1;
          if (value != 0 && value != 1) {
            throw new IllegalArgumentException(
                "a boolean must be one byte, 0 or 1: encode it with Codec.bool()");
          }
          return value == 1;
        });
  }

  /// Returns a codec for a reply or request without content. Neither may be null, so the only value
  /// is `Optional.empty()`, which takes no bytes.
  static Codec<Optional<Void>> none() {
    return of(
        _ -> new byte[0],
        bytes -> {
          if (bytes.hasRemaining()) {
            throw new IllegalArgumentException(
                "expected no content, but got "
                    + bytes.remaining()
                    + " bytes: encode it with Codec.none()");
          }
          return Optional.empty();
        });
  }

  /// Returns a codec for a value that may be absent, such as the reply to a lookup. It writes no
  /// bytes for an empty optional, and otherwise the byte 1 followed by the value.
  static <T> Codec<Optional<T>> optional(Codec<T> values) {
    return new OptionalCodec<>(Objects.requireNonNull(values, "values"));
  }
}
