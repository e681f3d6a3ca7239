package io.bowline.raft.model;

/**
 * The kind of an entry's payload; its code stands in the frame. An unknown code halts the reader.
 */
public enum EntryType {
  /** A command without a session. */
  COMMAND(1),
  /** What a leader writes first in its term; no payload (§8). */
  NO_OP(2),
  /** {@link Membership#encode}. */
  MEMBERSHIP(3),
  /** {@link SessionHeader} and the command. */
  SESSION_COMMAND(4),
  /** Opens a session whose id is this entry's index; the payload is its {@link SessionOpening}. */
  SESSION_OPEN(5),
  /** Closes a session; the payload is a {@link SessionHeader}. */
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

  /** The byte in the frame. */
  public byte code() {
    return code;
  }

  /** The type of that byte; throws {@link NewerFormatException} if none is known by it. */
  public static EntryType of(byte code) {
    EntryType type = code > 0 && code < BY_CODE.length ? BY_CODE[code] : null;
    if (type == null) {
      throw new NewerFormatException("entry type " + Byte.toUnsignedInt(code));
    }
    return type;
  }
}
