package io.bowline.raft.protocol;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// The header that precedes a session command in its log entry (thesis §6.3).
///
/// @param session the session ID, which is the index of the entry that opened it
/// @param key the session's secret key; a wrong key is treated as an unknown session
/// @param sequence the command's sequence number within the session, starting at 1
/// @param lowestWanted cached replies with lower sequence numbers may be discarded
public record SessionHeader(long session, SessionKey key, long sequence, long lowestWanted) {
  /// The encoded size in bytes.
  public static final int BYTES = 24 + SessionKey.BYTES;

  /// Writes the header at the target's position, which advances.
  public void encode(ByteBuffer target) {
    put(target, session);
    put(target, key.high());
    put(target, key.low());
    put(target, sequence);
    put(target, lowestWanted);
  }

  // Writes little-endian regardless of the buffer's order, without allocating a slice per command.

  private static void put(ByteBuffer target, long value) {
    boolean little = target.order() == ByteOrder.LITTLE_ENDIAN;
    target.putLong(little ? value : Long.reverseBytes(value));
  }

  private static long get(ByteBuffer source) {
    long value = source.getLong();
    return source.order() == ByteOrder.LITTLE_ENDIAN ? value : Long.reverseBytes(value);
  }

  /// Reads the header at the payload's position, which advances.
  public static SessionHeader decode(ByteBuffer payload) {
    if (payload.remaining() < BYTES) {
      throw new IllegalArgumentException("a session entry is shorter than the session header");
    }
    return new SessionHeader(
        get(payload), new SessionKey(get(payload), get(payload)), get(payload), get(payload));
  }
}
