package io.bowline.raft.storage.log;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// A sliding buffer for reading a file sequentially in large chunks. Not thread-safe.
final class FileReadWindow {
  private static final int BYTES = 1 << 20;

  private final DiskFile file;
  private final long size;
  private final int minReadBytes;
  private byte[] bytes;
  private ByteBuffer view;
  private long start;
  private int length;

  FileReadWindow(DiskFile file) throws IOException {
    this(file, BYTES, 0);
  }

  /// Returns a window that is cheap to create for each step, and whose reads bypass the page cache.
  static FileReadWindow forScrubbing(DiskFile file) throws IOException {
    return new FileReadWindow(file, 2 * StoredFile.MIN_READ_BYTES, StoredFile.MIN_READ_BYTES);
  }

  private FileReadWindow(DiskFile file, int capacity, int minReadBytes) throws IOException {
    this.minReadBytes = minReadBytes;
    this.file = file;
    this.size = file.size();
    this.bytes = new byte[(int) Math.min(capacity, size + minReadBytes)];
    this.view = wrap(bytes);
  }

  private static ByteBuffer wrap(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  /// The file's length.
  long size() {
    return size;
  }

  /// Loads the given range into the window; returns false if the file is too short.
  boolean load(long offset, long needed) throws IOException {
    if (offset + needed > size || needed > Integer.MAX_VALUE) {
      return false;
    }
    if (offset < start || offset + needed > start + length) {
      move(offset, (int) needed);
    }
    return offset + needed <= start + length;
  }

  /// Slides the window, keeping any overlap so that a forward scan reads each byte once.
  private void move(long offset, int needed) throws IOException {
    int kept = offset >= start && offset < start + length ? (int) (start + length - offset) : 0;
    byte[] before = bytes;
    int from = positionOf(offset);
    int capacity = Math.max(needed, kept + minReadBytes);
    if (capacity > view.capacity()) {
      // The allocation is bounded, because the requested range lies within the file.
      bytes = new byte[capacity];
      view = wrap(bytes);
    }
    System.arraycopy(before, kept == 0 ? 0 : from, bytes, 0, kept);
    start = offset;
    length = kept;
    view.clear()
        .limit((int) Math.min(view.capacity(), size - offset + minReadBytes))
        .position(kept);
    length = (int) Math.min(kept + file.read(view, offset + kept), size - offset);
    view.limit(length);
  }

  /// The window's bytes; see [#positionOf].
  ByteBuffer view() {
    return view;
  }

  byte[] bytes() {
    return bytes;
  }

  /// Converts a loaded file offset to a position in the window.
  int positionOf(long offset) {
    return (int) (offset - start);
  }
}
