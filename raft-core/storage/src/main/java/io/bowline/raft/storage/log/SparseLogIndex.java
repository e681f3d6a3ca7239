package io.bowline.raft.storage.log;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Maps log indexes to file positions. It stores the position of only one entry, called an anchor,
/// per roughly 64 KiB of log; a reader scans forward from the nearest anchor. Lookups are cheap,
/// and the index needs about 0.05% of the log's size in memory. Safe for one writer and concurrent
/// readers.
final class SparseLogIndex {
  /// The distance in bytes between anchors, the entries whose file positions are indexed.
  static final int ANCHOR_BYTES = 64 << 10;

  private long[] first = new long[16];
  private Segment[] segment = new Segment[16];
  private long[] offset = new long[16];
  private long[] end = new long[16];
  private int[] left = new int[16];
  private int[] fingerprint = new int[16];
  private int size;
  private long lastIndex;

  /// A range of bytes to read from one segment file.
  ///
  /// @param left if the range starts within a block, the bytes of entries that remain in that
  ///   block; 0 if it starts with a block header
  /// @param last the last valid log index; later entries in the range have been overwritten
  /// @param fingerprint the [io.bowline.raft.protocol.Frame#fingerprint] of all entries in the
  ///   range, including overwritten ones
  record FileRange(Segment segment, long offset, long end, int left, long last, int fingerprint) {
    int length() {
      return Math.toIntExact(end - offset);
    }
  }

  /// Adds a written log block to the index. `frames` iterates over its entries, and is used only if
  /// the block is long enough to need indexed positions inside it.
  synchronized void add(
      Segment in, BlockHeader block, int blockFingerprint, @Nullable FrameWalk frames) {
    long blockEnd = in.align(block.end());
    in.addBlock(blockEnd, blockFingerprint);
    if (block.count() == 0) {
      if (continues(in, block.offset())) {
        end[size - 1] = blockEnd;
      }
      return;
    }
    boolean overwrites = block.first() <= lastIndex;
    if (overwrites) {
      dropFrom(block.first());
    }
    if (overwrites || !continues(in, block.offset()) || isFull(block.offset())) {
      push(block.first(), in, block.offset(), 0);
    }
    if (frames != null && block.byteLength() > ANCHOR_BYTES) {
      int framesEnd = block.byteLength();
      long framesAt = block.offset() + BlockHeader.HEADER_BYTES;
      frames.walk((index, at, before) -> {
        if (isFull(framesAt + at)) {
          end[size - 1] = framesAt + at;
          fingerprint[size - 1] += before;
          push(index, in, framesAt + at, framesEnd - at);
          fingerprint[size - 1] = -before;
        }
      });
    }
    end[size - 1] = blockEnd;
    fingerprint[size - 1] += blockFingerprint;
    lastIndex = block.last().index();
  }

  private boolean continues(Segment in, long at) {
    return size > 0 && segment[size - 1] == in && end[size - 1] == at;
  }

  private boolean isFull(long at) {
    return at - offset[size - 1] >= ANCHOR_BYTES;
  }

  /// Removes all indexed positions in the given segment file, which must be the oldest.
  synchronized void removeSegment(Segment gone) {
    int from = 0;
    while (from < size && segment[from] == gone) {
      from++;
    }
    size -= from;
    System.arraycopy(first, from, first, 0, size);
    System.arraycopy(segment, from, segment, 0, size);
    System.arraycopy(offset, from, offset, 0, size);
    System.arraycopy(end, from, end, 0, size);
    System.arraycopy(left, from, left, 0, size);
    System.arraycopy(fingerprint, from, fingerprint, 0, size);
    releaseSegments(size + from);
  }

  /// Clears the index, for a log that restarts after `index`.
  synchronized void resetAfter(long index) {
    dropFrom(0);
    lastIndex = index;
  }

  private void dropFrom(long index) {
    int oldSize = size;
    while (size > 0 && first[size - 1] >= index) {
      size--;
    }
    releaseSegments(oldSize);
    lastIndex = index - 1;
  }

  /// Clears the slots of removed anchors, which would keep deleted segments in memory.
  private void releaseSegments(int oldSize) {
    Arrays.fill(segment, size, oldSize, null);
  }

  private void push(long index, Segment in, long at, int framesLeft) {
    if (size == first.length) {
      first = Arrays.copyOf(first, 2 * size);
      segment = Arrays.copyOf(segment, 2 * size);
      offset = Arrays.copyOf(offset, 2 * size);
      end = Arrays.copyOf(end, 2 * size);
      left = Arrays.copyOf(left, 2 * size);
      fingerprint = Arrays.copyOf(fingerprint, 2 * size);
    }
    first[size] = index;
    segment[size] = in;
    offset[size] = at;
    fingerprint[size] = 0;
    left[size++] = framesLeft;
  }

  /// Estimates the size in bytes of the log from `index` on, assuming that the entries between two
  /// indexed positions are equally large.
  synchronized long bytesFrom(long index) {
    long bytes = 0;
    long nextFirst = lastIndex + 1;
    for (int i = size - 1; i >= 0 && nextFirst > index; nextFirst = first[i--]) {
      long all = end[i] - offset[i];
      bytes += index <= first[i] ? all : all * (nextFirst - index) / (nextFirst - first[i]);
    }
    return bytes;
  }

  /// Returns the file ranges that hold about `bytes` of entries, starting at `index`.
  synchronized FileRange[] find(long index, long bytes) {
    if (size == 0 || index < first[0] || index > lastIndex) {
      return new FileRange[0];
    }
    int from = Arrays.binarySearch(first, 0, size, index);
    from = from < 0 ? -from - 2 : from;
    int to = from;
    // The byte count starts below zero, because the first file range may begin up to ANCHOR_BYTES
    // before the requested entry, and those bytes must not count.
    long found = -ANCHOR_BYTES;
    while (to < size && found < bytes) {
      found += end[to] - offset[to];
      to++;
    }
    FileRange[] parts = new FileRange[to - from];
    for (int i = from; i < to; i++) {
      long last = i + 1 < size ? first[i + 1] - 1 : lastIndex;
      parts[i - from] = new FileRange(segment[i], offset[i], end[i], left[i], last, fingerprint[i]);
    }
    return parts;
  }

  /// Iterates over the encoded entries (frames) of a log block.
  interface FrameWalk {
    void walk(FrameVisitor visitor);
  }

  /// Receives each frame's entry index, its offset from the end of the block header, and the
  /// fingerprint of the block's earlier frames.
  interface FrameVisitor {
    void frame(long index, int at, int fingerprintBefore);
  }
}
