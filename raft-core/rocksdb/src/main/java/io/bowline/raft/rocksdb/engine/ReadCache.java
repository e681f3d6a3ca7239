package io.bowline.raft.rocksdb.engine;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Remembers the results of recent point reads of small entries, including that a key is absent.
///
/// Most applications read a few keys for every command, such as a counter or the first timer. A
/// read from RocksDB costs microseconds, and an absent key costs most, because every level is
/// asked. Each key has one slot, so a key that is read once may displace a busy key until its next
/// read.
///
/// Not thread-safe.
final class ReadCache {
  private static final int SLOTS = 1_024;
  private static final int MAX_ENTRY_BYTES = 128;

  /// A key and its value, which is null if the key is absent.
  static final class Entry {
    private final byte[] key;
    final byte @Nullable [] value;

    private Entry(byte[] key, byte @Nullable [] value) {
      this.key = key;
      // A codec may return an array that the application keeps.
      this.value = value == null ? null : value.clone();
    }
  }

  private final @Nullable Entry[] entries = new @Nullable Entry[SLOTS];

  /// Receives the same writes, and is cleared at the same times.
  final ScanCache scans;

  ReadCache(ScanCache scans) {
    this.scans = scans;
  }

  /// Returns the key's entry, or null if it is not cached.
  @Nullable Entry get(byte[] key) {
    Entry entry = entries[slot(key)];
    return entry != null && Arrays.equals(entry.key, key) ? entry : null;
  }

  void onRead(byte[] key, byte @Nullable [] value) {
    if (fits(key, value)) {
      entries[slot(key)] = new Entry(key, value);
    }
  }

  /// Updates the key only if it is cached, because most written keys are not read soon.
  void onWritten(byte[] key, byte @Nullable [] value) {
    scans.onWritten(key, value);
    if (get(key) != null) {
      entries[slot(key)] = fits(key, value) ? new Entry(key, value) : null;
    }
  }

  void clear() {
    scans.clear();
    Arrays.fill(entries, null);
  }

  private static boolean fits(byte[] key, byte @Nullable [] value) {
    return (long) key.length + (value == null ? 0 : value.length) <= MAX_ENTRY_BYTES;
  }

  private static int slot(byte[] key) {
    return Arrays.hashCode(key) & (SLOTS - 1);
  }
}
