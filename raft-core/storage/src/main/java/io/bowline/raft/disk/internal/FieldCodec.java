package io.bowline.raft.disk.internal;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/// Encoding conventions shared by all storage files: little-endian byte order, CRC32C checksums,
/// the valid range of numbers, and fixed-size names.
public final class FieldCodec {
  /// The maximum index, term, time or counter in a file. Larger values are rejected, because
  /// arithmetic on them could overflow and let corrupt data pass later checks.
  public static final long MAX_NUMBER = 1L << 62;

  /// Size of an encoded name: a length byte, 1 to 63 ASCII characters and zero padding
  /// (durability.md rule F0).
  public static final int NAME_BYTES = 64;

  private FieldCodec() {}

  /// Allocates a zeroed, little-endian heap buffer.
  public static ByteBuffer buffer(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  /// Returns the CRC32C of `length` bytes at `from`, without moving the buffer's position.
  public static int checksum(ByteBuffer bytes, int from, int length, CRC32C crc) {
    crc.reset();
    update(crc, bytes, from, length);
    return (int) crc.getValue();
  }

  /// Adds `length` bytes at `from` to the checksum, without moving the buffer's position.
  public static void update(CRC32C crc, ByteBuffer bytes, int from, int length) {
    if (bytes.hasArray()) {
      crc.update(bytes.array(), bytes.arrayOffset() + from, length);
    } else {
      crc.update(bytes.slice(from, length));
    }
  }

  /// Returns whether the number is between 0 and [#MAX_NUMBER], inclusive.
  public static boolean isSane(long number) {
    return number >= 0 && number <= MAX_NUMBER;
  }

  /// Encodes a name at offset `at`.
  public static void putName(ByteBuffer out, int at, String name) {
    byte[] ascii = name.getBytes(StandardCharsets.US_ASCII);
    out.put(at, (byte) ascii.length);
    out.put(at + 1, ascii);
  }

  /// Decodes the name at offset `at`.
  ///
  /// @throws IllegalArgumentException if its length is invalid
  public static String name(ByteBuffer in, int at) {
    int length = in.get(at);
    if (length < 1 || length >= NAME_BYTES) {
      throw new IllegalArgumentException(
          "the file contains an invalid name length " + length + " at byte " + at);
    }
    byte[] ascii = new byte[length];
    in.get(at + 1, ascii);
    return new String(ascii, StandardCharsets.US_ASCII);
  }
}
