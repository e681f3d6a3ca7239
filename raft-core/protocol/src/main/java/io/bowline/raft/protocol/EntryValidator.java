package io.bowline.raft.protocol;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Validates the contents of an entry whose checksums match. A checksum proves only that the bytes
/// are unchanged. Entries are validated on arrival, so that later stages can always decode them.
final class EntryValidator {
  private EntryValidator() {}

  /// Returns why the frame at the offset is invalid, or null if it is valid.
  static @Nullable String problem(byte[] bytes, int at) {
    if (Frame.flags(bytes, at) != 0 || Frame.reserved(bytes, at) != 0) {
      String what =
          "a frame with flags "
              + Frame.flags(bytes, at)
              + " and reserved bits "
              + Frame.reserved(bytes, at);
      return new NewerFormatException(what).getMessage();
    }
    if (Frame.index(bytes, at) == 0
        || !isInRange(Frame.index(bytes, at))
        || !isInRange(Frame.term(bytes, at))
        || !isInRange(Frame.time(bytes, at))) {
      return "entry header out of range: index "
          + Frame.index(bytes, at)
          + ", term "
          + Frame.term(bytes, at)
          + ", time "
          + Frame.time(bytes, at);
    }
    try {
      return problem(EntryType.of(Frame.typeCode(bytes, at)), bytes, at);
    } catch (IllegalArgumentException e) {
      return String.valueOf(e.getMessage());
    }
  }

  static boolean isInRange(long number) {
    return number >= 0 && number <= EntryId.MAX_NUMBER;
  }

  /// Validates the payload. Allocates nothing for commands, because it runs for every entry on
  /// every replica.
  private static @Nullable String problem(EntryType type, byte[] bytes, int at) {
    int length = Frame.payloadLength(bytes, at);
    return switch (type) {
      case COMMAND -> null; // opaque application data
      case NO_OP ->
          length == 0 ? null : "a no-op has a payload of " + length + " bytes, but must be empty";
      case MEMBERSHIP -> checkMembership(bytes, at);
      case SESSION_OPEN -> checkSessionOpen(bytes, at);
      case SESSION_COMMAND ->
          length >= SessionHeader.BYTES
              ? null
              : "a session command is shorter than the session header";
      case SESSION_CLOSE ->
          length == SessionHeader.BYTES
              ? null
              : "a session close entry has an invalid length of " + length + " bytes";
    };
  }

  /// Throws [IllegalArgumentException] if the payload cannot be decoded.
  private static @Nullable String checkSessionOpen(byte[] bytes, int at) {
    var _ = SessionOpening.decode(payload(bytes, at));
    return null;
  }

  private static ByteBuffer payload(byte[] bytes, int at) {
    return ByteBuffer.wrap(bytes, at + Frame.HEADER_BYTES, Frame.payloadLength(bytes, at)).slice();
  }

  /// Checks that a membership entry's payload is exactly what encoding that membership would
  /// produce. Throws [IllegalArgumentException] if the payload cannot be decoded.
  private static @Nullable String checkMembership(byte[] bytes, int at) {
    ByteBuffer payload = payload(bytes, at);
    ByteBuffer again = ByteBuffer.wrap(Membership.decode(payload).encode());
    return again.equals(payload)
        ? null
        : "a membership entry has trailing bytes or a non-canonical encoding";
  }
}
