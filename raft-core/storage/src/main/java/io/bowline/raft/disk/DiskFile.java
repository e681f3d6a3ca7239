package io.bowline.raft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// An open file. A write may run concurrently with reads, and with writes to other regions.
public interface DiskFile extends Closeable {
  /// The maximum [#writeUnit], in bytes.
  int MAX_UNIT = 4096;

  /// Allocates a zeroed, little-endian direct buffer that is aligned to every possible
  /// [#writeUnit], so a disk can use it without copying.
  static ByteBuffer memory(int bytes) {
    // Round the size up, because alignedSlice would cut off an unaligned end.
    int alignedBytes = bytes + MAX_UNIT - 1 & -MAX_UNIT;
    return ByteBuffer.allocateDirect(alignedBytes + MAX_UNIT)
        .alignedSlice(MAX_UNIT)
        .slice(0, bytes)
        .order(ByteOrder.LITTLE_ENDIAN);
  }

  /// Returns the file's length in bytes.
  long size() throws IOException;

  /// Reads from `position` until the buffer is full or the file ends; returns the bytes read.
  int read(ByteBuffer target, long position) throws IOException;

  /// Returns the preferred write alignment in bytes: a power of two up to 4096, or 1 if alignment
  /// does not matter. Writes are cheapest if offset, length and memory address are multiples of it.
  default int writeUnit() {
    return 1;
  }

  /// Returns how many bytes of disk space are free for extending this file. The log calls this
  /// before a large write, to decide whether it can skip filling the space with zeros first. A
  /// negative result means that extending the file is not cheaper on this disk, so the caller
  /// should write the zeros.
  default long roomToGrow() throws IOException {
    return -1;
  }

  /// Writes the buffer's remaining bytes at `position`. Call [#force()] to make them durable.
  void write(ByteBuffer source, long position) throws IOException;

  /// Locks this file against other processes until it is closed. The default does nothing, which
  /// suits a disk that only one process uses.
  ///
  /// @throws IOException if another process has locked the file
  default void claim() throws IOException {}

  /// Fsyncs the file (fdatasync), blocking until all earlier writes are durable.
  void force() throws IOException;

  /// Fsyncs the file, possibly asynchronously. `done` runs before this returns, or later on the
  /// caller's executor. Writes issued after this call are not covered.
  void force(Completion done);
}
