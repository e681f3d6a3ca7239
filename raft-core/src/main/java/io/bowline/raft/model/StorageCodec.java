package io.bowline.raft.model;

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Codec#withStorageFallback}.
 *
 * <p>A mock or a generated wrapper may answer {@link Codec#forStorage} with null, an exception or
 * the codec that it wraps. The variant therefore never encodes, and is requested only after the
 * codec itself has refused the bytes. Replicas of earlier releases, which use only the codec, then
 * also agree on every value that they can read.
 */
record StorageCodec<T>(Codec<T> codec) implements Codec<T> {
  @Override
  public byte[] encode(T value) {
    return codec.encode(value);
  }

  @Override
  public T decode(ByteBuffer bytes) {
    ByteBuffer unread = bytes.duplicate().order(bytes.order());
    try {
      return codec.decode(bytes);
    } catch (RuntimeException refused) {
      T value = decodeWithVariant(unread);
      if (value == null) {
        throw refused;
      }
      return value;
    }
  }

  private @Nullable T decodeWithVariant(ByteBuffer bytes) {
    if (Proxy.isProxyClass(codec.getClass())) {
      return null; // Its target's variant would bypass whatever the proxy does to the bytes.
    }
    try {
      Codec<T> variant = codec.forStorage();
      return variant == null || variant == codec ? null : variant.decode(bytes);
    } catch (RuntimeException alsoRefused) {
      return null;
    }
  }
}
