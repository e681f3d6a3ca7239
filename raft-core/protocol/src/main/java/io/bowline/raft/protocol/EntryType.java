package io.bowline.raft.protocol;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;

/// The type of a log entry, stored as a code in its frame. Readers reject unknown codes rather than
/// skip them.
public enum EntryType {
  /// A command without a session.
  COMMAND(1),
  /// The empty entry that a leader appends at the start of its term (§8).
  NO_OP(2),
  /// A membership, encoded by [Membership#encode].
  MEMBERSHIP(3),
  /// A command within a session. The payload is a [SessionHeader] followed by the command.
  SESSION_COMMAND(4),
  /// Opens a session whose id is this entry's index; the payload is its [SessionOpening].
  SESSION_OPEN(5),
  /// Closes a session; the payload is a [SessionHeader].
  SESSION_CLOSE(6);

  private static final EntryType[] BY_CODE = new EntryType[8];

  static {
    for (EntryType type : values()) {
      BY_CODE[type.code] = type;
    }
  }

  private final byte code;

  EntryType(int code) {
    this.code = (byte) code;
  }

  /// Returns the code stored in the frame.
  public byte code() {
    return code;
  }

  /// Returns the type for a code, or throws [NewerFormatException] if the code is unknown.
  public static EntryType of(byte code) {
    EntryType type = code > 0 && code < BY_CODE.length ? BY_CODE[code] : null;
    if (type == null) {
      throw new NewerFormatException("entry type " + Byte.toUnsignedInt(code));
    }
    return type;
  }
}
