package io.bowline.raft.protocol;

import io.bowline.raft.model.EntryId;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.zip.CRC32C;

/// The binary format of a log entry, identical in memory, on the wire and on disk (durability.md
/// rule F2).
///
/// Fields are little-endian, with sizes in bytes: payload length (4), type (1), flags (1), reserved
/// zeros (2), term (8), index (8), replicated time in nanoseconds (8), payload CRC32C (4), CRC32C
/// of the preceding 36 bytes (4), then the payload.
public final class Frame {
  /// Length of the header before the payload.
  public static final int HEADER_BYTES = 40;

  /// The maximum payload size. A header with a larger length is invalid.
  public static final int MAX_PAYLOAD_BYTES = 64 << 20;

  private static final int TYPE = 4;
  private static final int FLAGS = 5;
  private static final int RESERVED = 6;
  private static final int TERM = 8;
  private static final int INDEX = 16;
  private static final int TIME = 24;
  private static final int PAYLOAD_CRC = 32;
  private static final int HEADER_CRC = 36;
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private Frame() {}

  /// Writes the header for a payload already stored at `at + HEADER_BYTES`.
  static void seal(
      byte[] b, int at, int payloadLength, EntryType type, EntryId id, long time, CRC32C crc) {
    INT.set(b, at, payloadLength);
    INT.set(b, at + TYPE, (int) type.code());
    LONG.set(b, at + TERM, id.term());
    LONG.set(b, at + INDEX, id.index());
    LONG.set(b, at + TIME, time);
    crc.reset();
    crc.update(b, at + HEADER_BYTES, payloadLength);
    INT.set(b, at + PAYLOAD_CRC, (int) crc.getValue());
    crc.reset();
    crc.update(b, at, HEADER_CRC);
    INT.set(b, at + HEADER_CRC, (int) crc.getValue());
  }

  /// Returns whether a complete header with a matching checksum and an allowed length starts at
  /// `at`. Does not check the flags or the payload.
  public static boolean headerIsValid(byte[] b, int at, int limit, CRC32C crc) {
    if (limit - at < HEADER_BYTES) {
      return false;
    }
    crc.reset();
    crc.update(b, at, HEADER_CRC);
    int length = payloadLength(b, at);
    return (int) crc.getValue() == (int) INT.get(b, at + HEADER_CRC)
        && length >= 0
        && length <= MAX_PAYLOAD_BYTES;
  }

  /// Returns whether the payload is complete and matches its checksum. The header must be valid.
  public static boolean payloadIsValid(byte[] b, int at, int limit, CRC32C crc) {
    int length = payloadLength(b, at);
    if (limit - at - HEADER_BYTES < length) {
      return false;
    }
    crc.reset();
    crc.update(b, at + HEADER_BYTES, length);
    return (int) crc.getValue() == payloadCrc(b, at);
  }

  /// Returns the payload length in bytes.
  public static int payloadLength(byte[] b, int at) {
    return (int) INT.get(b, at);
  }

  /// The code of [EntryType].
  public static byte typeCode(byte[] b, int at) {
    return b[at + TYPE];
  }

  /// Returns the flags. This version defines none and requires 0.
  public static byte flags(byte[] b, int at) {
    return b[at + FLAGS];
  }

  /// Returns a nonzero value if any reserved bit is set. This version requires 0.
  public static int reserved(byte[] b, int at) {
    return b[at + RESERVED] | b[at + RESERVED + 1];
  }

  /// The entry's term.
  public static long term(byte[] b, int at) {
    return (long) LONG.get(b, at + TERM);
  }

  /// The entry's index.
  public static long index(byte[] b, int at) {
    return (long) LONG.get(b, at + INDEX);
  }

  /// Returns the entry's replicated time: the timestamp, in nanoseconds, that the leader assigned
  /// to it (protocol.md rule 13).
  public static long time(byte[] b, int at) {
    return (long) LONG.get(b, at + TIME);
  }

  /// Returns the payload CRC32C stored in the header.
  public static int payloadCrc(byte[] b, int at) {
    return (int) INT.get(b, at + PAYLOAD_CRC);
  }

  /// Returns the sum of the header checksums of consecutive frames. It depends on every index,
  /// term, time and payload, so a log can recognize intact frames that it did not write. A CRC32C
  /// of the headers could not do that: it is the same for any data that ends with its own CRC32C.
  ///
  /// @param b the encoded frames
  /// @param from the offset of the first frame
  /// @param to the offset after the last frame; an incomplete frame ends the sum
  /// @return the sum, modulo 2^32
  public static int fingerprint(byte[] b, int from, int to) {
    int sum = 0;
    int at = from;
    while (to - at >= HEADER_BYTES) {
      int length = payloadLength(b, at);
      if (length < 0 || length > to - at - HEADER_BYTES) {
        break;
      }
      sum += (int) INT.get(b, at + HEADER_CRC);
      at += HEADER_BYTES + length;
    }
    return sum;
  }

  /// Reads a little-endian long at a byte offset within the payload.
  static long payloadLong(byte[] b, int at, int offset) {
    Objects.checkFromIndexSize(offset, Long.BYTES, payloadLength(b, at));
    return (long) LONG.get(b, at + HEADER_BYTES + offset);
  }
}
