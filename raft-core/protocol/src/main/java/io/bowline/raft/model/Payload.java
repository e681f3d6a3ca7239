package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/// An immutable byte sequence, compared by content. It wraps a range of an array without copying,
/// and so keeps the entire array in memory.
public final class Payload {
  /// The empty payload.
  public static final Payload EMPTY = Payload.of(new byte[0]);

  private final byte[] bytes;
  private final int offset;
  private final int length;

  private Payload(byte[] bytes, int offset, int length) {
    this.bytes = bytes;
    this.offset = offset;
    this.length = length;
  }

  /// Wraps the array without copying. The caller must not modify it afterwards.
  public static Payload of(byte[] bytes) {
    return new Payload(bytes, 0, bytes.length);
  }

  /// Wraps a range of the array without copying. The caller must not modify the range afterwards.
  ///
  /// @throws IndexOutOfBoundsException if the range is outside the array
  public static Payload of(byte[] bytes, int offset, int length) {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    return new Payload(bytes, offset, length);
  }

  /// Writes the bytes to a sink without copying.
  public <X extends Exception> void writeTo(Sink<X> sink) throws X {
    sink.write(bytes, offset, length);
  }

  /// Returns the length in bytes.
  public int length() {
    return length;
  }

  /// A read-only view.
  public ByteBuffer view() {
    return ByteBuffer.wrap(bytes, offset, length).slice().asReadOnlyBuffer();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Payload that
        && Arrays.equals(
            bytes, offset, offset + length, that.bytes, that.offset, that.offset + that.length);
  }

  @Override
  public int hashCode() {
    // Equals view().hashCode(). Replicas compare hashes of their cached replies, so the value must
    // stay the same across releases.
    int hash = 1;
    for (int i = offset + length - 1; i >= offset; i--) {
      hash = 31 * hash + bytes[i];
    }
    return hash;
  }

  @Override
  public String toString() {
    return length + " bytes";
  }

  /// Receives bytes. It must not modify the array or retain it after the call.
  @FunctionalInterface
  public interface Sink<X extends Exception> {
    /// Consumes `length` bytes starting at `offset`.
    void write(byte[] bytes, int offset, int length) throws X;
  }
}
