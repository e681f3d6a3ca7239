package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.rocksdb.DatabaseVolume.Space;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.EnvOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.SstFileWriter;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The engine on RocksDB, with one column family for the tables and one for Bowline's records.
 *
 * <p><b>Durability.</b> RocksDB's write-ahead log is off, because the Raft log already holds every
 * command. A write becomes durable when the write buffers are flushed, which is atomic across the
 * column families. A crash therefore returns the database to an earlier write, and the node replays
 * the rest.
 *
 * <p><b>Full disk.</b> A batch cannot be applied again, and waiting for space would block reads. A
 * write that lacks space is therefore {@linkplain DeferredWrites deferred}, and the node refuses
 * proposals until it has succeeded. A sync or a restore fails with a retryable error instead.
 *
 * <p><b>Native memory.</b> RocksDB crashes the JVM if an object is used after it was freed. Every
 * native call therefore holds the shared lock and checks that its objects are live, and the objects
 * that threads share are freed only under the exclusive lock. An iterator never outlives one call.
 */
final class RocksEngine implements Engine {
  // The names include the format version. RocksDB refuses to open a database that has a column
  // family that the caller does not list, so a release cannot misread a later format.
  private static final byte[] TABLES = "bowline.tables.1".getBytes(US_ASCII);
  private static final byte[] RECORDS = "bowline.records.1".getBytes(US_ASCII);

  private static final int MAX_PAGE_BYTES = 256 << 10;

  /** Only a long scan reads pages of this many entries. It must not evict the cached blocks. */
  private static final int UNCACHED_PAGE_ENTRIES = 256;

  /** Only a replica with a long backlog defers this much. It then stops applying. */
  private static final long MAX_DEFERRED_BYTES = 32L << 20;

  private static final long RETRY_NANOS = 100_000_000L;
  private static final long CLOSE_PATIENCE_NANOS = 5_000_000_000L;

  /** After it has run out of space, RocksDB looks for room every five seconds. */
  private static final long RESUME_PATIENCE_NANOS = 15_000_000_000L;

  private static final int MAX_READ_ATTEMPTS = 600;
  private static final String PENDING_MERGE_BYTES = "rocksdb.estimate-pending-compaction-bytes";
  private static final long RESTORED_FILE_BYTES = 64L << 20;
  private static final int TYPICAL_RECORD_BYTES = 128;
  private static final long BATCH_ENTRY_OVERHEAD_BYTES = 8;

  private interface NativeCall<T extends @Nullable Object> {
    T run() throws RocksDBException, IOException;
  }

  /** How much larger the tables were before compression, when their files had this size. */
  private record Compression(long storedBytes, double ratio) {}

  private final Path directory;
  private final DatabaseVolume volume;
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  /** The native objects that live as long as the engine, newest first. */
  private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();

  private final Set<SnapshotView> views = ConcurrentHashMap.newKeySet();
  private final EngineOptions engineOptions;
  private final WriteOptions unlogged;
  private final Reader latest;

  /**
   * Agrees with the latest state of the tables. Guarded by its own monitor, which is held across
   * the read or write that it records, and is taken inside {@link #lock}.
   */
  private final ReadCache cache = new ReadCache();

  private volatile Compression compression = new Compression(0, 1);

  /** Newer than everything in RocksDB. Replaced under the cache's monitor. */
  private volatile DeferredWrites deferred = DeferredWrites.NONE;

  // Replaced under the exclusive lock.
  private RocksDB database;
  private ColumnFamilyHandle records;
  private ColumnFamilyHandle tables;

  /** Set before {@link #close} waits for the lock, so that a long restore gives up. */
  private volatile boolean closed;

  RocksEngine(Path directory, long memoryBytes) throws IOException {
    this(directory, RocksConfig.defaults().withMemoryBytes(memoryBytes), new FileDisk());
  }

  /** Opens the database. {@code disk} only reports the free space. */
  RocksEngine(Path directory, RocksConfig config, Disk disk) throws IOException {
    this.directory = directory;
    NativeLibrary.load();
    DatabaseOwnership.claim(directory);
    engineOptions = new EngineOptions(config);
    volume = new DatabaseVolume(disk, directory, engineOptions.bufferBytes);
    unlogged = own(new WriteOptions()).setDisableWAL(true);
    latest = new CachingReader(own(new ReadOptions()));
    open();
  }

  /** Opens or creates the database. A failure closes the engine. */
  private void open() throws IOException {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try {
      database =
          RocksDB.open(
              engineOptions.database,
              // Within a process, RocksDB's lock compares only the spelling of the path.
              directory.toRealPath().toString(),
              List.of(
                  new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, engineOptions.records),
                  new ColumnFamilyDescriptor(RECORDS, engineOptions.records),
                  new ColumnFamilyDescriptor(TABLES, engineOptions.tables)),
              handles);
    } catch (RocksDBException e) {
      free();
      throw RocksErrors.translate(
          "cannot open the database in "
              + directory
              + ": "
              + e.getMessage()
              + ". See docs/guide/database.md",
          e);
    }
    records = handles.get(1);
    tables = handles.get(2);
    try {
      DatabaseOwnership.onOpened(directory);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Frees the native objects, after the database was closed or has failed to open. */
  private void free() {
    closed = true;
    owned.forEach(AbstractNativeReference::close);
    engineOptions.close();
    owned.clear();
  }

  private <T extends AbstractNativeReference> T own(T object) {
    owned.push(object);
    return object;
  }

  @Override
  public Reader latest() {
    return latest;
  }

  @Override
  public View openView() {
    return call(
        lock.readLock(),
        () -> {
          synchronized (cache) {
            SnapshotView view = new SnapshotView(database.getSnapshot());
            views.add(view);
            return view;
          }
        });
  }

  @Override
  public List<StateRecord> records() {
    return call(
        lock.readLock(),
        () -> {
          NavigableMap<byte[], StateRecord> all = KeySpan.newMap();
          all.putAll(deferred.records());
          // A cached block would hide its corruption from the next scrub.
          try (ReadOptions options = new ReadOptions();
              RocksIterator iterator = database.newIterator(records, options.setFillCache(false))) {
            for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
              all.putIfAbsent(iterator.key(), StateRecord.put(iterator.key(), iterator.value()));
            }
            iterator.status();
          }
          return all.values().stream().filter(record -> record.value() != null).toList();
        });
  }

  @Override
  public void write(NavigableMap<byte[], Optional<byte[]>> changes, List<StateRecord> newRecords) {
    run(
        lock.readLock(),
        () -> {
          synchronized (cache) {
            if (!deferred.isEmpty()) {
              deferred = deferred.plus(changes, newRecords);
              writeDeferred();
            } else if (!tryWrite(changes, newRecords)) {
              deferred = deferred.plus(changes, newRecords);
            }
          }
        });
    while (deferred.bytes() > MAX_DEFERRED_BYTES && isOutOfSpace()) {
      LockSupport.parkNanos(RETRY_NANOS); // holds no lock, so that close can end the wait
    }
  }

  /** Returns whether no write is deferred any longer. */
  private boolean writeDeferred() throws RocksDBException, StorageException {
    synchronized (cache) {
      if (!deferred.isEmpty() && tryWrite(deferred.changes(), deferred.records().values())) {
        deferred = DeferredWrites.NONE;
      }
      return deferred.isEmpty();
    }
  }

  /** Returns false if the write must wait for space. The caller must hold the cache's monitor. */
  private boolean tryWrite(
      NavigableMap<byte[], Optional<byte[]>> changes, Collection<StateRecord> newRecords)
      throws RocksDBException, StorageException {
    int bytes = reservedBytes(changes, newRecords);
    Space space = volume.onWrite(bytes) ? measureSpace() : volume.space();
    if (space == Space.EXHAUSTED) {
      return false;
    }
    try (WriteBatch batch = new WriteBatch(bytes)) {
      for (Map.Entry<byte[], Optional<byte[]>> change : changes.entrySet()) {
        add(batch, tables, change.getKey(), change.getValue().orElse(null));
      }
      for (StateRecord record : newRecords) {
        add(batch, records, record.key(), record.value());
      }
      database.write(unlogged.setNoSlowdown(space != Space.AMPLE), batch);
    } catch (RocksDBException e) {
      requireTemporary(e);
      return false;
    }
    changes.forEach((key, value) -> cache.onWritten(key, value.orElse(null)));
    return true;
  }

  private void requireTemporary(RocksDBException e) throws StorageException {
    if (!RocksErrors.isTemporary(e)) {
      throw RocksErrors.permanent(describe(e), e);
    }
  }

  private Space measureSpace() throws RocksDBException {
    volume.setNeeds(
        database.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"),
        database.getAggregatedLongProperty(PENDING_MERGE_BYTES));
    return volume.measure();
  }

  @Override
  public boolean isOutOfSpace() {
    return (volume.space().compareTo(Space.LOW) >= 0 || !deferred.isEmpty())
        && call(lock.readLock(), this::seekSpace);
  }

  /** Returns whether space is still short. */
  private boolean seekSpace() throws RocksDBException, StorageException {
    Space space = measureSpace();
    if (space == Space.LOW && hasActiveWrites()) {
      // Flush while it may still fit. After compression, there may even be room for more.
      try {
        requestFlush(/* waits= */ false);
      } catch (RocksDBException e) {
        // RocksDB is stalled or has failed, which the next write will find.
      }
    }
    return !writeDeferred() || space.compareTo(Space.LOW) >= 0;
  }

  @Override
  public long bytesToKeepFree(Path other) {
    return volume.bytesNeededBeside(other);
  }

  /** Estimates the size of a batch, which RocksDB would otherwise copy each time that it grows. */
  private static int reservedBytes(
      NavigableMap<byte[], Optional<byte[]>> changes, Collection<StateRecord> records) {
    long bytes = (long) TYPICAL_RECORD_BYTES * records.size();
    for (Map.Entry<byte[], Optional<byte[]>> change : changes.entrySet()) {
      bytes += BATCH_ENTRY_OVERHEAD_BYTES + change.getKey().length;
      bytes += change.getValue().isPresent() ? change.getValue().get().length : 0;
    }
    return (int) Math.min(bytes, Integer.MAX_VALUE);
  }

  private static void add(
      WriteBatch batch, ColumnFamilyHandle family, byte[] key, byte @Nullable [] value)
      throws RocksDBException {
    if (value == null) {
      batch.delete(family, key);
    } else {
      batch.put(family, key, value);
    }
  }

  @Override
  public Runnable beginSync() {
    return () -> run(lock.readLock(), this::flush);
  }

  private void flush() throws RocksDBException, StorageException {
    if (measureSpace() == Space.EXHAUSTED && isFlushed()) {
      return;
    }
    requireSpace();
    try {
      requestFlush(/* waits= */ true);
    } catch (RocksDBException e) {
      requireTemporary(e);
      throw StorageException.full(describe(e));
    }
  }

  private void requestFlush(boolean waits) throws RocksDBException {
    requireRunning();
    try (FlushOptions options = new FlushOptions()) {
      // By default, a flush first waits for merges to end a stall, and they may have no space.
      database.flush(
          options.setWaitForFlush(waits).setAllowWriteStall(true), List.of(records, tables));
    }
  }

  /**
   * Throws the error that has stopped RocksDB, if any. A stopped database still queues each flush
   * request, drops one a second, and resumes only when none is left (RocksDB pull request 15132).
   */
  private void requireRunning() throws RocksDBException {
    try (WriteOptions options = new WriteOptions();
        WriteBatch empty = new WriteBatch()) {
      database.write(options.setDisableWAL(true).setNoSlowdown(true), empty);
    } catch (RocksDBException e) {
      if (!RocksErrors.isStall(e)) {
        throw e;
      }
    }
  }

  /** Looks at each place in the order in which writes pass through, so that it misses none. */
  private boolean isFlushed() throws RocksDBException {
    return deferred.isEmpty()
        && !hasActiveWrites()
        && database.getAggregatedLongProperty("rocksdb.num-entries-imm-mem-tables") == 0;
  }

  private boolean hasActiveWrites() throws RocksDBException {
    return database.getAggregatedLongProperty("rocksdb.num-entries-active-mem-table") > 0;
  }

  private void requireSpace() throws RocksDBException, StorageException {
    if (measureSpace() == Space.EXHAUSTED || !writeDeferred()) {
      throw noSpace();
    }
  }

  private StorageException noSpace() {
    return StorageException.full(
        "the database in " + directory + " has no space left, or too many open files");
  }

  @Override
  public void replaceTables(EntrySource entries) {
    // Dropping the column family frees its files at once, and leaves no tombstones to compact.
    run(
        lock.writeLock(),
        () -> {
          requireSpace();
          views.forEach(SnapshotView::release);
          clearCache();
          ColumnFamilyHandle old = tables;
          database.dropColumnFamily(old);
          tables =
              database.createColumnFamily(new ColumnFamilyDescriptor(TABLES, engineOptions.tables));
          database.destroyColumnFamilyHandle(old);
        });
    run(lock.readLock(), () -> ingest(entries));
  }

  @Override
  public void recreate() {
    // Only a new instance forgets a background error, and the files that caused it.
    run(
        lock.writeLock(),
        () -> {
          if (volume.measure() == Space.EXHAUSTED) {
            throw noSpace(); // The node can repeat this call, but not after a failure to open.
          }
          views.forEach(SnapshotView::release);
          clearCache();
          deferred = DeferredWrites.NONE;
          database.close();
          try {
            DatabaseOwnership.discard(directory);
            open();
          } catch (IOException | RuntimeException | Error e) {
            free();
            throw e;
          }
        });
  }

  private void clearCache() {
    synchronized (cache) {
      cache.clear();
    }
  }

  /** Writes sorted files and moves them into the database, which syncs them. */
  private void ingest(EntrySource entries) throws RocksDBException, IOException {
    Path file = directory.resolve("restore.tmp");
    try (Options options = new Options(engineOptions.database, engineOptions.tables);
        EnvOptions environment = new EnvOptions();
        IngestExternalFileOptions move = new IngestExternalFileOptions()) {
      move.setMoveFiles(true);
      Map.Entry<byte[], byte[]> entry = entries.next();
      while (entry != null) {
        // A crash may have left a hard link to a file of the database, which must not be truncated.
        Files.deleteIfExists(file);
        try (SstFileWriter writer = new SstFileWriter(environment, options)) {
          writer.open(file.toString());
          for (long bytes = 0; entry != null && bytes < RESTORED_FILE_BYTES; ) {
            requireOpen();
            writer.put(entry.getKey(), entry.getValue());
            bytes += (long) entry.getKey().length + entry.getValue().length;
            entry = entries.next();
          }
          writer.finish();
        }
        database.ingestExternalFile(tables, List.of(file.toString()), move);
        clearCache();
      }
    } finally {
      Files.deleteIfExists(file);
    }
  }

  @Override
  public long estimatedBytes() {
    return call(
        lock.readLock(),
        () -> {
          long stored = database.getLongProperty(tables, "rocksdb.live-sst-files-size");
          return (long) (stored * compressionRatio(stored))
              + database.getLongProperty(tables, "rocksdb.cur-size-all-mem-tables");
        });
  }

  /** Measuring reads every file that is not open, so it waits for an eighth of growth or loss. */
  private double compressionRatio(long stored) throws RocksDBException {
    Compression last = compression;
    if (Math.abs(stored - last.storedBytes()) <= last.storedBytes() / 8) {
      return last.ratio();
    }
    // These are the sizes before compression. They include overwritten values.
    Map<String, String> files =
        database.getMapProperty(tables, "rocksdb.aggregated-table-properties");
    double raw =
        Double.parseDouble(files.getOrDefault("raw_key_size", "0"))
            + Double.parseDouble(files.getOrDefault("raw_value_size", "0"));
    double ratio = raw / Math.max(1, stored);
    compression = new Compression(stored, ratio);
    return ratio;
  }

  @Override
  public Map<String, Long> metrics() {
    return call(
        lock.readLock(),
        () -> {
          boolean stalled =
              database.getLongProperty("rocksdb.is-write-stopped") > 0
                  || database.getLongProperty("rocksdb.actual-delayed-write-rate") > 0;
          return Map.of(
              "bytes", database.getAggregatedLongProperty("rocksdb.total-sst-files-size"),
              "cache.bytes", database.getLongProperty(tables, "rocksdb.block-cache-usage"),
              "pending.merge.bytes", database.getAggregatedLongProperty(PENDING_MERGE_BYTES),
              "stalled", stalled ? 1L : 0L);
        });
  }

  @Override
  public synchronized void close() {
    closed = true;
    long start = System.nanoTime();
    while (!lock.writeLock().tryLock()) {
      LockSupport.parkNanos(RETRY_NANOS / 10);
      if (System.nanoTime() - start > CLOSE_PATIENCE_NANOS && volume.measure() != Space.AMPLE) {
        failStalledWrite();
      }
    }
    try {
      if (!owned.isEmpty()) {
        flushAndFree();
      }
    } catch (RocksDBException e) {
      throw failure(e);
    } catch (StorageException e) {
      throw new UncheckedIOException(e);
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** A write that stalled before the disk filled up waits inside RocksDB, with the shared lock. */
  private void failStalledWrite() {
    lock.readLock().lock();
    try {
      if (!owned.isEmpty()) {
        database.cancelAllBackgroundWork(false);
      }
    } finally {
      lock.readLock().unlock();
    }
  }

  private void flushAndFree() throws RocksDBException, StorageException {
    views.forEach(SnapshotView::release);
    try {
      flushOnceResumed();
    } finally {
      database.close(); // also frees the column family handles
      free();
    }
  }

  /** A flush repeats an earlier lack of space until RocksDB has noticed that there is room. */
  private void flushOnceResumed() throws RocksDBException, StorageException {
    long start = System.nanoTime();
    while (true) {
      try {
        flush();
        return;
      } catch (StorageException e) {
        if (!e.retryable()
            || volume.space().compareTo(Space.LOW) >= 0
            || System.nanoTime() - start > RESUME_PATIENCE_NANOS) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  private interface NativeAction {
    void run() throws RocksDBException, IOException;
  }

  private void run(Lock held, NativeAction action) {
    var unused =
        call(
            held,
            () -> {
              action.run();
              return true;
            });
  }

  private <T> T call(Lock held, NativeCall<T> call) {
    held.lock();
    try {
      requireOpen();
      return call.run();
    } catch (RocksDBException e) {
      throw failure(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      held.unlock();
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException(
          "the database in " + directory + " is closed. Close it only after its node");
    }
  }

  private UncheckedIOException failure(RocksDBException e) {
    return new UncheckedIOException(RocksErrors.translate(describe(e), e));
  }

  private String describe(RocksDBException e) {
    return "the database in " + directory + " failed: " + e.getMessage();
  }

  /** Reads the tables at a snapshot, or at their latest state if there is none. */
  private class FamilyReader implements Reader {
    final ReadOptions pointReads;
    final @Nullable Snapshot snapshot;

    FamilyReader(ReadOptions pointReads, @Nullable Snapshot snapshot) {
      this.pointReads = pointReads.setSnapshot(snapshot);
      this.snapshot = snapshot;
    }

    /** Runs a read while this reader's native objects cannot be freed. */
    <T> T read(NativeCall<T> read) {
      return call(lock.readLock(), read);
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      return read(() -> Optional.ofNullable(lookUp(key))).orElse(null);
    }

    byte @Nullable [] lookUp(byte[] key) throws RocksDBException {
      return database.get(tables, pointReads, key);
    }

    @Override
    public boolean readPage(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page) {
      return read(
          () -> {
            page.clear(); // an earlier attempt may have failed halfway
            try (Slice start = new Slice(span.start);
                Slice end = new Slice(span.end);
                ReadOptions options = new ReadOptions()) {
              options.setSnapshot(snapshot).setFillCache(limit < UNCACHED_PAGE_ENTRIES);
              options.setIterateLowerBound(start).setIterateUpperBound(end);
              try (RocksIterator iterator = database.newIterator(tables, options)) {
                return fill(page, iterator, span.descending, limit);
              }
            }
          });
    }
  }

  private final class CachingReader extends FamilyReader {
    CachingReader(ReadOptions pointReads) {
      super(pointReads, null);
    }

    /** A read may have to open a file. A batch cannot be repeated, so it waits for a descriptor. */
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
          LockSupport.parkNanos(RETRY_NANOS);
        }
      }
    }

    @Override
    public DeferredWrites deferred() {
      return deferred;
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

  /**
   * A RocksDB snapshot, which is live while it is in {@link #views}. Its own monitor keeps it from
   * being released under a read, so that closing a view does not stall the rest of the engine.
   */
  private final class SnapshotView extends FamilyReader implements View {
    private final DeferredWrites deferredAtStart = deferred;

    SnapshotView(Snapshot snapshot) {
      super(new ReadOptions(), snapshot);
    }

    @Override
    public DeferredWrites deferred() {
      return deferredAtStart;
    }

    @Override
    <T> T read(NativeCall<T> read) {
      return super.read(
          () -> {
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
      lock.readLock().lock();
      try {
        release();
      } finally {
        lock.readLock().unlock();
      }
    }

    /** The caller must hold either lock. */
    synchronized void release() {
      if (views.remove(this)) {
        pointReads.close();
        database.releaseSnapshot(snapshot);
      }
    }
  }
}
