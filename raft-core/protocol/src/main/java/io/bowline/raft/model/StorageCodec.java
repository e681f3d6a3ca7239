package io.bowline.raft.model;

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Implements [Codec#withStorageFallback] and [Codec#withReplyFallback].
///
/// A mock or a generated wrapper may answer [Codec#forStorage] with null, an exception or the codec
/// that it wraps. The variant therefore never encodes, and is requested only after the codec itself
/// has refused the bytes. Replicas of earlier releases, which use only the codec, then also agree
/// on every value that they can read.
record StorageCodec<T>(Codec<T> codec, List<UnaryOperator<Codec<T>>> variants) implements Codec<T> {
  StorageCodec {
    // Every table and every reply is declared through this class.
    if (!Proxy.isProxyClass(codec.getClass())) {
      codec.checkType();
    }
  }

  @Override
  public byte[] encode(T value) {
    return codec.encode(value);
  }

  @Override
  public T decode(ByteBuffer bytes) {
    int position = bytes.position();
    int limit = bytes.limit();
    ByteOrder order = bytes.order();
    try {
      return codec.decode(bytes);
    } catch (RuntimeException refused) {
      for (UnaryOperator<Codec<T>> variant : variants) {
        T value =
            decodeWith(variant, bytes.duplicate().limit(limit).position(position).order(order));
        if (value != null) {
          return value;
        }
      }
      throw refused;
    }
  }

  /// A node wraps its reply codec, and then passes it to its client.
  @Override
  public Codec<T> forReplies() {
    return Codec.withReplyFallback(codec);
  }

  @SuppressWarnings("ReferenceEquality") // compares identities
  private @Nullable T decodeWith(UnaryOperator<Codec<T>> variantOf, ByteBuffer bytes) {
    if (Proxy.isProxyClass(codec.getClass())) {
      return null; // Its target's variant would bypass whatever the proxy does to the bytes.
    }
    try {
      Codec<T> variant = variantOf.apply(codec);
      return variant == null || variant == codec ? null : variant.decode(bytes);
    } catch (RuntimeException _) {
      return null;
    }
  }
}
