package io.bowline.raft.rocksdb.engine;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;

/// The memory of one or more databases: half is caches, and half is write buffers. Each database
/// has a small [ScanCache], and all share one block cache. Thread-safe.
///
/// The write buffers are divided evenly. Under RocksDB's `WriteBufferManager`, idle databases would
/// keep their memory and force a busy one to flush after every few writes.
public final class MemoryBudget {
  static final long MIN_DATABASE_BYTES = 4L << 20;
  private static final long MAX_SCAN_CACHE_BYTES = 4L << 20;
  private static final long SCAN_CACHE_HEAP_BYTES = Runtime.getRuntime().maxMemory() / 64;

  private final long bytes;
  private final int maxDatabases;
  private int databases;

  /// Not null while a database is open.
  private @Nullable Cache cache;

  public MemoryBudget(long bytes, int maxDatabases) {
    this.bytes = bytes;
    this.maxDatabases = maxDatabases;
  }

  public static void validate(long bytes, int maxDatabases) {
    if (maxDatabases < 1) {
      throw new IllegalArgumentException("maxDatabases is " + maxDatabases + ": use at least 1");
    }
    long least = MIN_DATABASE_BYTES * maxDatabases;
    if (bytes < least) {
      throw new IllegalArgumentException(
          "memoryBytes is " + bytes + ": use at least " + least + " (4 MiB for each database)");
    }
  }

  long bytesPerDatabase() {
    return bytes / maxDatabases;
  }

  long scanCacheBytes() {
    return Math.min(bytesPerDatabase() / 64, MAX_SCAN_CACHE_BYTES);
  }

  /// Returns how much a scan cache may hold now. The caches of a process also share a small part of
  /// the heap, because the budgets of many databases can add up to more than the whole heap.
  long scanCacheLimit(int openDatabases) {
    return Math.min(scanCacheBytes(), SCAN_CACHE_HEAP_BYTES / Math.max(1, openDatabases));
  }

  /// Takes one database's share, and returns the cache, which is valid until [#release].
  synchronized Cache acquire() throws IOException {
    if (databases == maxDatabases) {
      throw new IOException(
          "the shared memory already serves "
              + maxDatabases
              + " databases. Close one, or raise maxDatabases in RocksConfig.withSharedMemory");
    }
    if (cache == null) {
      cache = new LRUCache(bytes / 2 - maxDatabases * scanCacheBytes(), -1, false, 0.5);
    }
    databases++;
    return cache;
  }

  synchronized void release() {
    if (--databases == 0) {
      requireNonNull(cache).close();
      cache = null;
    }
  }
}
