package io.bowline.raft.protocol;

import io.bowline.raft.model.Payload;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A session's secret: 128 random bits chosen by the client that opens it. Session IDs are
/// guessable log indexes, so the key keeps other clients from using the session.
public record SessionKey(long high, long low) {
  /// The encoded size in bytes.
  public static final int BYTES = 16;

  /// Generates a key. Use a secure generator unless all clients trust each other.
  public static SessionKey draw(RandomGenerator random) {
    return new SessionKey(random.nextLong(), random.nextLong());
  }

  /// Returns the payload of the entry that opens an anonymous session with this key.
  public Payload payload() {
    ByteBuffer out = ByteBuffer.allocate(BYTES);
    encode(out);
    return Payload.of(out.array());
  }

  /// Writes the key at the buffer's position and advances the position.
  public void encode(ByteBuffer target) {
    target.slice().order(ByteOrder.LITTLE_ENDIAN).putLong(high).putLong(low);
    target.position(target.position() + BYTES);
  }

  /// Decodes the output of [#payload]. Throws [IllegalArgumentException] if the length is wrong.
  public static SessionKey decode(ByteBuffer payload) {
    if (payload.remaining() != BYTES) {
      throw new IllegalArgumentException(
          "a session key has " + payload.remaining() + " bytes, expected " + BYTES);
    }
    ByteBuffer in = payload.slice().order(ByteOrder.LITTLE_ENDIAN);
    return new SessionKey(in.getLong(), in.getLong());
  }

  // Written out because the generated methods are slow until the JIT has optimized them.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SessionKey that && high == that.high && low == that.low;
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(high) + Long.hashCode(low);
  }
}
