package io.bowline.raft.model;

import java.util.HexFormat;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A random 128-bit ID assigned when a data directory is created. A node that restarts on an empty
/// disk gets a new incarnation and counts as a different replica.
public record Incarnation(long high, long low) {
  /// Generates a random incarnation.
  public static Incarnation draw(RandomGenerator random) {
    return new Incarnation(random.nextLong(), random.nextLong());
  }

  /// Parses the 32 hex digits produced by [#toString].
  public static Incarnation parse(String text) {
    if (text.length() != 32) {
      throw new IllegalArgumentException("incarnation '" + text + "' is not 32 hex digits");
    }
    return new Incarnation(
        Long.parseUnsignedLong(text, 0, 16, 16), Long.parseUnsignedLong(text, 16, 32, 16));
  }

  // Written out because the generated methods are slow until the JIT has optimized them.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Incarnation that && high == that.high && low == that.low;
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(high) + Long.hashCode(low);
  }

  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
  }
}
