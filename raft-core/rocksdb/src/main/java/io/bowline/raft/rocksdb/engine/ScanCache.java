package io.bowline.raft.rocksdb.engine;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Remembers the whole contents of key ranges that queries found nearly empty, and adds later
/// writes to them. A watch that follows the end of a range then needs no RocksDB iterator.
///
/// Only queries read it, so a mistake here cannot make a replica diverge. It starts again from
/// empty when it is full, which costs each watch one scan.
///
/// Not thread-safe.
final class ScanCache {
  private static final int MAX_FIRST_ENTRIES = 8;
  private static final int MAX_ENTRY_BYTES = 4 << 10;
  private static final int OVERHEAD_BYTES = 100;

  private final LongSupplier maxBytes;

  /// Maps the start of each known range to its exclusive end. No two overlap.
  private final NavigableMap<byte[], byte[]> ranges = KeySpan.newMap();

  /// Invariant: holds exactly the entries that RocksDB has in the known ranges.
  private final NavigableMap<byte[], byte[]> entries = KeySpan.newMap();

  /// Counts everything that was added since the last [#clear].
  private long bytes;

  ScanCache(LongSupplier maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Returns the span's entries in its order, or null if they are not known.
  @Nullable NavigableMap<byte[], byte[]> get(KeySpan span) {
    Map.Entry<byte[], byte[]> range = ranges.floorEntry(span.start);
    boolean isKnown = range != null && Arrays.compareUnsigned(span.end, range.getValue()) <= 0;
    return isKnown ? span.partOf(entries) : null;
  }

  /// Records all entries of a span, which replaces the ranges that it overlaps.
  void onRead(KeySpan span, Collection<Map.Entry<byte[], byte[]>> all) {
    if (all.size() > MAX_FIRST_ENTRIES) {
      return;
    }
    try {
      replaceRanges(span, all);
    } catch (OutOfMemoryError e) {
      clear(); // Only the query fails, so no range may stay without its entries.
      throw e;
    }
  }

  private void replaceRanges(KeySpan span, Collection<Map.Entry<byte[], byte[]>> all) {
    Map.Entry<byte[], byte[]> last = ranges.lowerEntry(span.end);
    while (last != null && Arrays.compareUnsigned(last.getValue(), span.start) > 0) {
      forget(last);
      last = ranges.lowerEntry(span.end);
    }
    ranges.put(span.start, span.end);
    count(span.start, span.end);
    all.forEach(entry -> onWritten(entry.getKey(), entry.getValue()));
  }

  void onWritten(byte[] key, byte @Nullable [] value) {
    Map.Entry<byte[], byte[]> range = ranges.floorEntry(key);
    if (range == null || Arrays.compareUnsigned(key, range.getValue()) >= 0) {
      return;
    }
    if (value == null) {
      entries.remove(key);
    } else if ((long) key.length + value.length > MAX_ENTRY_BYTES) {
      forget(range);
    } else {
      entries.put(key, value.clone()); // A codec may return an array that the application keeps.
      count(key, value);
    }
  }

  private void forget(Map.Entry<byte[], byte[]> range) {
    entries.subMap(range.getKey(), range.getValue()).clear();
    ranges.remove(range.getKey());
  }

  private void count(byte[] key, byte[] value) {
    bytes += (long) OVERHEAD_BYTES + key.length + value.length;
    if (bytes > maxBytes.getAsLong()) {
      clear();
    }
  }

  void clear() {
    ranges.clear();
    entries.clear();
    bytes = 0;
  }
}
