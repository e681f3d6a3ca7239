package io.bowline.raft.validation;

import io.bowline.raft.model.Codec;
import java.nio.ByteBuffer;

/// Tells a codec that it decodes a request that is not in the log. Only there may a codec be
/// stricter than in an earlier release, because a committed command must decode for ever.
public final class NewRequests {
  /// Not a scoped value, because every decoding reads it, and an unbound one is slower to read.
  private static final ThreadLocal<Boolean> IS_DECODING = ThreadLocal.withInitial(() -> false);

  private NewRequests() {}

  /// Decodes a query, or a command that is yet to be proposed.
  public static <T> T decode(Codec<T> codec, ByteBuffer request) {
    IS_DECODING.set(true);
    try {
      return codec.decode(request);
    } finally {
      IS_DECODING.set(false);
    }
  }

  /// Returns whether this thread is inside [#decode].
  public static boolean isDecoding() {
    return IS_DECODING.get();
  }
}
