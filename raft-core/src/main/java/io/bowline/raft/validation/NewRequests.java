package io.bowline.raft.validation;

import io.bowline.raft.model.Codec;
import java.nio.ByteBuffer;

/**
 * Tells a codec that it decodes a request that is not in the log. Only there may a codec be
 * stricter than in an earlier release, because a committed command must decode for ever.
 */
public final class NewRequests {
  private static final ScopedValue<Boolean> IS_DECODING = ScopedValue.newInstance();
  private static final ScopedValue.Carrier DECODING = ScopedValue.where(IS_DECODING, true);

  private NewRequests() {}

  /** Decodes a query, or a command that is yet to be proposed. */
  public static <T> T decode(Codec<T> codec, ByteBuffer request) {
    return DECODING.call(() -> codec.decode(request));
  }

  /** Returns whether this thread is inside {@link #decode}. */
  public static boolean isDecoding() {
    return IS_DECODING.isBound();
  }
}
