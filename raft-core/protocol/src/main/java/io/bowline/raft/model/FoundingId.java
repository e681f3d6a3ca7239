package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/// A bootstrap ID, which distinguishes groups that were created separately under the same name. It
/// is the first 128 bits of the SHA-256 of the group's initial membership, including the random IDs
/// of the members' data directories (identity.md rule 1).
public record FoundingId(long high, long low) {
  /// Computes the ID of an initial membership. Every member's incarnation (the ID of its data
  /// directory) must be set.
  public static FoundingId of(Membership founding) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(founding.encode());
      ByteBuffer bytes = ByteBuffer.wrap(digest);
      return new FoundingId(bytes.getLong(), bytes.getLong());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(
          "SHA-256 is unavailable, although every Java platform must provide it", e);
    }
  }

  /// Parses the 32 hex digits produced by [#toString].
  public static FoundingId parse(String text) {
    Incarnation bits = Incarnation.parse(text);
    return new FoundingId(bits.high(), bits.low());
  }

  @Override
  public String toString() {
    return new Incarnation(high, low).toString();
  }
}
