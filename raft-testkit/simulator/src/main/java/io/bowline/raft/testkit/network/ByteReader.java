package io.bowline.raft.testkit.network;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/// Reads values written by [ByteWriter]. Reading past the end throws [IllegalArgumentException].
final class ByteReader {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final byte[] bytes;
  private int position;

  ByteReader(byte[] bytes) {
    this.bytes = bytes;
  }

  byte[] bytes() {
    return bytes;
  }

  /// Skips `length` bytes and returns the offset of the first.
  int skip(int length) {
    if (length < 0 || length > bytes.length - position) {
      throw new IllegalArgumentException(
          "cannot read " + length + " bytes at offset " + position + " of " + bytes.length);
    }
    int from = position;
    position += length;
    return from;
  }

  boolean atEnd() {
    return position == bytes.length;
  }

  int readByte() {
    return bytes[skip(1)];
  }

  int readInt() {
    return (int) INT.get(bytes, skip(Integer.BYTES));
  }

  long readLong() {
    return (long) LONG.get(bytes, skip(Long.BYTES));
  }
}
