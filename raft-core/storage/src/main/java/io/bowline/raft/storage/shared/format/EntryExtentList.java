package io.bowline.raft.storage.shared.format;

import java.util.Arrays;

/// Lists where one group's entries are stored in the shared log, in index order. Each element
/// (extent) locates a run of consecutive entries and takes 28 bytes. Not thread-safe.
public final class EntryExtentList {
  private static final int LONGS_PER_EXTENT = 3;

  /// Bounds the work of [#bytesFrom], which the Raft stage calls.
  private static final int MAX_SAMPLES = 1024;

  /// Three longs per extent: first index, log position, and entry count packed with byte length.
  private long[] numbers;

  private int[] fingerprints;

  private int head;
  private int size;
  private long bytes;

  public EntryExtentList() {
    this(4);
  }

  public EntryExtentList(int capacity) {
    numbers = new long[capacity * LONGS_PER_EXTENT];
    fingerprints = new int[capacity];
  }

  public int size() {
    return size;
  }

  /// Returns the total size in bytes of the log records that this list points to.
  public long bytes() {
    return bytes;
  }

  /// Estimates the size of the entries from `index` on. Only those entries are sampled, because
  /// earlier ones may have very different sizes.
  public long bytesFrom(long index) {
    if (size == 0 || index <= get(0).first()) {
      return bytes;
    }
    int first = find(index);
    if (first < 0) {
      return 0;
    }
    EntryExtent partial = get(first);
    long partialBytes =
        (RecordKind.HEADER_BYTES + partial.length())
            * (partial.last() - index + 1)
            / (partial.last() - partial.first() + 1);
    int rest = size - first - 1;
    int samples = Math.min(rest, MAX_SAMPLES);
    long sampled = 0;
    for (long i = 0; i < samples; i++) {
      sampled += RecordKind.HEADER_BYTES + get(first + 1 + (int) (i * rest / samples)).length();
    }
    return partialBytes + (rest == 0 ? 0 : Math.round((double) sampled * rest / samples));
  }

  public EntryExtent get(int i) {
    int at = (head + i) * LONGS_PER_EXTENT;
    long count = numbers[at + 2] >>> 32;
    return new EntryExtent(
        numbers[at],
        numbers[at] + count - 1,
        numbers[at + 1],
        (int) numbers[at + 2],
        fingerprints[head + i]);
  }

  public void set(int i, EntryExtent extent) {
    bytes += extent.length() - get(i).length();
    put(i, extent);
  }

  private void put(int i, EntryExtent extent) {
    int at = (head + i) * LONGS_PER_EXTENT;
    numbers[at] = extent.first();
    numbers[at + 1] = extent.logPosition();
    numbers[at + 2] = (extent.last() - extent.first() + 1) << 32 | extent.length();
    fingerprints[head + i] = extent.fingerprint();
  }

  /// Adds the location of the next run of entries to the end of the list.
  public void add(EntryExtent extent) {
    if ((head + size) * LONGS_PER_EXTENT == numbers.length) {
      resize();
    }
    put(size++, extent);
    bytes += RecordKind.HEADER_BYTES + extent.length();
  }

  private void resize() {
    int capacity = size + size / 2 + 4;
    long[] next = new long[capacity * LONGS_PER_EXTENT];
    System.arraycopy(numbers, head * LONGS_PER_EXTENT, next, 0, size * LONGS_PER_EXTENT);
    numbers = next;
    fingerprints = Arrays.copyOfRange(fingerprints, head, head + capacity);
    head = 0;
  }

  /// Removes the entries from `index` on.
  public void truncate(long index) {
    while (size > 0 && get(size - 1).first() >= index) {
      bytes -= RecordKind.HEADER_BYTES + get(--size).length();
    }
    if (size > 0 && get(size - 1).last() >= index) {
      set(size - 1, get(size - 1).clampTo(0, index - 1));
    }
  }

  /// Removes the runs of entries (extents) whose last log index is at most `index`.
  public void dropTo(long index) {
    while (size > 0 && get(0).last() <= index) {
      bytes -= RecordKind.HEADER_BYTES + get(0).length();
      head++;
      size--;
    }
    if (head > size) {
      resize();
    }
  }

  /// Returns the list position of the extent that contains the entry, or -1.
  public int find(long index) {
    int low = 0;
    int high = size - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      EntryExtent extent = get(middle);
      if (index < extent.first()) {
        high = middle - 1;
      } else if (index > extent.last()) {
        low = middle + 1;
      } else {
        return middle;
      }
    }
    return -1;
  }
}
