package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.rocksdb.engine.Engine.Reader;
import io.bowline.raft.rocksdb.engine.Engine.View;
import io.bowline.raft.rocksdb.engine.GuardedDatabase.NativeCall;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/// The readers of the tables: two for the latest state, and the open views. It tracks the views so
/// that a restore or a close can release their RocksDB snapshots. Thread-safe.
final class ReaderRegistry {
  private static final int MAX_PAGE_BYTES = 256 << 10;

  /// Only a long scan reads pages of this many entries. It must not evict the cached blocks.
  private static final int UNCACHED_PAGE_ENTRIES = 256;

  /// The deleted keys that one step of a probe may skip.
  private static final long MAX_PROBE_SKIPS = 100_000;

  private static final int MAX_READ_ATTEMPTS = 600;
  private static final long READ_RETRY_NANOS = 100_000_000L;

  private final GuardedDatabase db;
  private final Supplier<DeferredWrites> deferred;
  private final ReadCache cache;
  private final Reader latest;
  private final Reader latestForQueries;
  private final Set<SnapshotView> views = ConcurrentHashMap.newKeySet();

  ReaderRegistry(
      GuardedDatabase db,
      Supplier<DeferredWrites> deferred,
      ReadCache cache,
      ReadOptions pointReads) {
    this.db = db;
    this.deferred = deferred;
    this.cache = cache;
    this.latest = new CachingReader(pointReads);
    this.latestForQueries = new QueryReader(pointReads);
  }

  Reader latest() {
    return latest;
  }

  Reader latestForQueries() {
    return latestForQueries;
  }

  View openView() {
    return db.call(() -> {
      synchronized (cache) {
        SnapshotView view = new SnapshotView(db.rocks().getSnapshot());
        views.add(view);
        return view;
      }
    });
  }

  /// Implements [Engine#probe].
  @Nullable List<Map.Entry<byte[], byte[]>> probe(KeySpan span, int limit) {
    Deque<Map.Entry<byte[], byte[]>> page = new ArrayDeque<>();
    boolean isComplete = db.call(() -> db.hasInstance() && tryToFill(page, span, limit));
    return isComplete || !page.isEmpty() ? List.copyOf(page) : null;
  }

  private boolean tryToFill(Deque<Map.Entry<byte[], byte[]>> page, KeySpan span, int limit) {
    try (Slice start = new Slice(span.start);
        Slice end = new Slice(span.end);
        ReadOptions options = new ReadOptions()) {
      options.setFillCache(false).setMaxSkippableInternalKeys(MAX_PROBE_SKIPS);
      options.setIterateLowerBound(start).setIterateUpperBound(end);
      try (RocksIterator iterator = db.rocks().newIterator(db.tables(), options)) {
        fill(page, iterator, span.descending, limit);
        return true;
      }
    } catch (RocksDBException _) {
      // Rethrowing would pause compactions, for damage that the node has not been told about.
      return false;
    }
  }

  /// Closes every view. The caller must hold the exclusive lock.
  void releaseViews() {
    views.forEach(SnapshotView::release);
  }

  /// Reads the tables at a snapshot, or at their latest state if there is none.
  private class FamilyReader implements Reader {
    final ReadOptions pointReads;
    final @Nullable Snapshot snapshot;

    FamilyReader(ReadOptions pointReads, @Nullable Snapshot snapshot) {
      this.pointReads = pointReads.setSnapshot(snapshot);
      this.snapshot = snapshot;
    }

    /// Runs a read while this reader's native objects cannot be freed.
    <T> T read(NativeCall<T> read) {
      return db.call(read);
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      return read(() -> Optional.ofNullable(lookUp(key))).orElse(null);
    }

    byte @Nullable [] lookUp(byte[] key) throws RocksDBException {
      return db.rocks().get(db.tables(), pointReads, key);
    }

    @Override
    public boolean readPage(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page) {
      return read(() -> scan(span, limit, page));
    }

    boolean scan(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page)
        throws RocksDBException {
      page.clear(); // an earlier attempt may have failed halfway
      try (Slice start = new Slice(span.start);
          Slice end = new Slice(span.end);
          ReadOptions options = new ReadOptions()) {
        options.setSnapshot(snapshot).setFillCache(limit < UNCACHED_PAGE_ENTRIES);
        options.setIterateLowerBound(start).setIterateUpperBound(end);
        try (RocksIterator iterator = db.rocks().newIterator(db.tables(), options)) {
          return fill(page, iterator, span.descending, limit);
        }
      }
    }
  }

  private class CachingReader extends FamilyReader {
    CachingReader(ReadOptions pointReads) {
      super(pointReads, null);
    }

    /// A read may have to open a file. A batch cannot be repeated, so it waits for a descriptor.
    @Override
    <T> T read(NativeCall<T> read) {
      for (int attempt = 1; ; attempt++) {
        try {
          return super.read(read);
        } catch (UncheckedIOException e) {
          if (attempt == MAX_READ_ATTEMPTS
              || !(e.getCause() instanceof StorageException error && error.retryable())) {
            throw e;
          }
          LockSupport.parkNanos(READ_RETRY_NANOS);
        }
      }
    }

    @Override
    public DeferredWrites deferred() {
      return deferred.get();
    }

    @Override
    byte @Nullable [] lookUp(byte[] key) throws RocksDBException {
      synchronized (cache) {
        ReadCache.Entry cached = cache.get(key);
        if (cached != null) {
          return cached.value;
        }
        byte[] value = super.lookUp(key);
        cache.onRead(key, value);
        return value;
      }
    }
  }

  private final class QueryReader extends CachingReader {
    QueryReader(ReadOptions pointReads) {
      super(pointReads);
    }

    @Override
    boolean scan(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page)
        throws RocksDBException {
      synchronized (cache) {
        Map<byte[], byte[]> known = cache.scans.get(span);
        if (known != null) {
          return Reader.copyPage(known, limit, page);
        }
        boolean hasMore = super.scan(span, limit, page);
        if (!hasMore) {
          cache.scans.onRead(span, page);
        }
        return hasMore;
      }
    }
  }

  private static boolean fill(
      Deque<Map.Entry<byte[], byte[]>> page, RocksIterator iterator, boolean descending, int limit)
      throws RocksDBException {
    if (descending) {
      iterator.seekToLast();
    } else {
      iterator.seekToFirst();
    }
    long bytes = 0;
    for (int count = 1; iterator.isValid(); count++) {
      byte[] key = iterator.key();
      byte[] value = iterator.value();
      page.add(Map.entry(key, value));
      bytes += (long) key.length + value.length;
      if (count == limit || bytes >= MAX_PAGE_BYTES) {
        return true;
      }
      if (descending) {
        iterator.prev();
      } else {
        iterator.next();
      }
    }
    iterator.status(); // A read error also makes the iterator invalid.
    return false;
  }

  /// A RocksDB snapshot, which is live while it is in [#views]. Its own monitor keeps it from being
  /// released under a read, so that closing a view does not stall the rest of the engine.
  private final class SnapshotView extends FamilyReader implements View {
    private final DeferredWrites deferredAtStart = deferred.get();

    SnapshotView(Snapshot snapshot) {
      super(new ReadOptions(), snapshot);
    }

    @Override
    public DeferredWrites deferred() {
      return deferredAtStart;
    }

    @Override
    <T> T read(NativeCall<T> read) {
      return super.read(() -> {
        synchronized (this) {
          if (!views.contains(this)) {
            throw new IllegalStateException("the view is closed");
          }
          return read.run();
        }
      });
    }

    @Override
    public void close() {
      db.lock.readLock().lock();
      try {
        release();
      } finally {
        db.lock.readLock().unlock();
      }
    }

    /// The caller must hold either lock.
    synchronized void release() {
      if (views.remove(this)) {
        pointReads.close();
        db.rocks().releaseSnapshot(snapshot);
      }
    }
  }
}
