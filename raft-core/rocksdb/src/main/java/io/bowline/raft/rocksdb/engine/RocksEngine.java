package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.rocksdb.engine.DatabaseVolume.Space;
import io.bowline.raft.rocksdb.engine.GuardedDatabase.NativeAction;
import io.bowline.raft.runtime.exec.HealingGate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SstFileWriter;
import org.rocksdb.WriteOptions;

/// The engine on RocksDB, with one column family for the tables and one for Bowline's records.
///
/// **Durability.** RocksDB's write-ahead log is off, because the Raft log already holds every
/// command. A write becomes durable when the write buffers are flushed, which is atomic across the
/// column families. A crash therefore returns the database to an earlier write, and the node
/// replays the rest.
///
/// [DatabaseWriter] handles a full disk, [ReaderRegistry] serves the reads, and [GuardedDatabase]
/// keeps native objects from being used after they were freed.
public final class RocksEngine implements Engine {
  private static final long CLOSE_POLL_NANOS = 10_000_000L;
  private static final long CLOSE_PATIENCE_NANOS = 5_000_000_000L;
  private static final long RESTORED_FILE_BYTES = 64L << 20;

  /// How much larger the tables were before compression, when their files had this size.
  private record Compression(long storedBytes, double ratio) {}

  private final Path directory;
  private final DatabaseVolume volume;
  private final GuardedDatabase db;

  /// The native objects that live as long as the engine, newest first.
  private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();

  private final EngineOptions engineOptions;
  private final DatabaseWriter writer;
  private final ReaderRegistry readers;
  private final FileVerifier verifier;
  private final SmallFileCompactor compactor;

  /// Agrees with the latest state of the tables. Guarded by its own monitor, which is held across
  /// the read or write that it records, and is taken inside the lock of [#db].
  private final ReadCache cache;

  private volatile Compression compression = new Compression(0, 1);

  /// The gate that has approved a healing, until the old files go. Guarded by the exclusive lock.
  private @Nullable HealingGate healing;

  public RocksEngine(Path directory, long memoryBytes) throws IOException {
    this(directory, new MemoryBudget(memoryBytes, 1), Map.of(), new FileDisk());
  }

  /// Opens the database. `disk` reports the free space, and serves the scrubber.
  public RocksEngine(Path directory, MemoryBudget budget, Map<String, String> options, Disk disk)
      throws IOException {
    this.directory = directory;
    NativeLibrary.load();
    engineOptions = new EngineOptions(budget, options);
    cache = new ReadCache(new ScanCache(engineOptions::scanCacheLimit));
    volume = new DatabaseVolume(disk, directory, engineOptions.bufferBytes);
    db = new GuardedDatabase(directory, engineOptions);
    writer = new DatabaseWriter(db, volume, cache, own(new WriteOptions()));
    readers = new ReaderRegistry(db, writer::deferred, cache, own(new ReadOptions()));
    verifier = new FileVerifier(db, disk);
    compactor =
        new SmallFileCompactor(db, volume, verifier, engineOptions.tables.targetFileSizeBase());
    try {
      openOrAwaitHealing();
    } catch (IOException | RuntimeException | Error e) {
      free();
      throw e;
    }
  }

  /// After an approval, the engine has no instance until [#recreate].
  private void openOrAwaitHealing() throws IOException {
    HealingGate gate = HealingGate.CURRENT.get();
    // Read twice, because a faulty cable or memory can garble one read of intact data.
    for (int attempt = 1; !db.hasInstance() && healing == null; attempt++) {
      try {
        db.open();
      } catch (StorageException e) {
        if (gate == null || !(e.isCorrupt() || e.isUnreadable())) {
          throw e;
        } else if (attempt == 2) {
          gate.awaitApproval(directory, e);
          healing = gate;
        }
      }
    }
  }

  /// Frees the native objects, after the database was closed or has failed to open.
  private void free() {
    db.markClosed();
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
    return readers.latest();
  }

  @Override
  public Reader latestForQueries() {
    return readers.latestForQueries();
  }

  @Override
  public View openView() {
    return readers.openView();
  }

  @Override
  public @Nullable List<Map.Entry<byte[], byte[]>> probe(KeySpan span, int limit) {
    return readers.probe(span, limit);
  }

  @Override
  public List<StateRecord> records() {
    return db.call(() -> {
      NavigableMap<byte[], StateRecord> all = KeySpan.newMap();
      all.putAll(writer.deferred().records());
      // A cached block would hide its corruption from the next scrub.
      try (ReadOptions options = new ReadOptions();
          RocksIterator iterator =
              db.rocks().newIterator(db.records(), options.setFillCache(false))) {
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
    writer.write(changes, newRecords);
  }

  @Override
  public boolean isOutOfSpace() {
    return db.hasInstance() ? writer.isOutOfSpace() : volume.measure() == Space.EXHAUSTED;
  }

  @Override
  public boolean isBacklogFull() {
    return writer.isBacklogFull();
  }

  @Override
  public long bytesToKeepFree(Path other) {
    return volume.bytesNeededBeside(other);
  }

  @Override
  public Runnable beginSync() {
    return () -> {
      db.run(writer::flush);
      compactor.compact();
    };
  }

  @Override
  public void replaceTables(EntrySource entries) {
    // Dropping the column family frees its files at once, and leaves no tombstones to compact.
    db.runExclusively(() -> {
      writer.requireSpace();
      readers.releaseViews();
      clearCache();
      db.recreateTables();
    });
    db.run(() -> ingest(entries));
  }

  @Override
  public void recreate() {
    replaceInstance(() -> {
      try {
        if (healing != null) {
          healing.recordHealing(directory);
          healing = null;
        }
        DatabaseOwnership.discard(directory);
        db.setMergesPaused(false);
      } catch (IOException e) {
        throw StorageException.of("cannot delete the database in " + directory, e);
      }
    });
  }

  @Override
  public void reopen() {
    db.run(writer::requireReopenable);
    replaceInstance(() -> {});
  }

  /// Only a new instance forgets a background error. The node may repeat a call that fails.
  private void replaceInstance(NativeAction whileClosed) {
    db.runExclusively(() -> {
      if (volume.measure() == Space.EXHAUSTED) {
        throw writer.noSpace();
      }
      readers.releaseViews();
      clearCache();
      writer.discardDeferred();
      db.closeInstance();
      whileClosed.run();
      db.open();
    });
  }

  private void clearCache() {
    synchronized (cache) {
      cache.clear();
    }
  }

  /// Writes sorted files and moves them into the database, which syncs them.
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
        try (SstFileWriter sorted = new SstFileWriter(environment, options)) {
          sorted.open(file.toString());
          for (long bytes = 0; entry != null && bytes < RESTORED_FILE_BYTES; ) {
            db.requireOpen();
            sorted.put(entry.getKey(), entry.getValue());
            bytes += (long) entry.getKey().length + entry.getValue().length;
            entry = entries.next();
          }
          sorted.finish();
        }
        db.rocks().ingestExternalFile(db.tables(), List.of(file.toString()), move);
        clearCache();
      }
    } finally {
      Files.deleteIfExists(file);
    }
  }

  @Override
  public Optional<StateSnapshot> fileVerifier() {
    return Optional.of(verifier);
  }

  @Override
  public Optional<Path> location() {
    return Optional.of(directory);
  }

  @Override
  public long estimatedBytes() {
    return db.call(() -> {
      long stored = db.rocks().getLongProperty(db.tables(), "rocksdb.live-sst-files-size");
      return (long) (stored * compressionRatio(stored))
          + db.rocks().getLongProperty(db.tables(), "rocksdb.cur-size-all-mem-tables");
    });
  }

  /// Measuring reads every file that is not open, so it waits for an eighth of growth or loss.
  private double compressionRatio(long stored) throws RocksDBException {
    Compression last = compression;
    if (Math.abs(stored - last.storedBytes()) <= last.storedBytes() / 8) {
      return last.ratio();
    }
    // These are the sizes before compression. They include overwritten values.
    Map<String, String> files =
        db.rocks().getMapProperty(db.tables(), "rocksdb.aggregated-table-properties");
    double raw =
        Double.parseDouble(files.getOrDefault("raw_key_size", "0"))
            + Double.parseDouble(files.getOrDefault("raw_value_size", "0"));
    double ratio = raw / Math.max(1, stored);
    compression = new Compression(stored, ratio);
    return ratio;
  }

  @Override
  public Map<String, Long> metrics() {
    return db.call(() -> {
      if (!db.hasInstance()) {
        return Map.of("stalled", 1L);
      }
      boolean stalled =
          db.rocks().getLongProperty("rocksdb.is-write-stopped") > 0
              || db.rocks().getLongProperty("rocksdb.actual-delayed-write-rate") > 0;
      return Map.of(
          "bytes", db.rocks().getAggregatedLongProperty("rocksdb.total-sst-files-size"),
          "cache.bytes", db.rocks().getLongProperty(db.tables(), "rocksdb.block-cache-usage"),
          "pending.merge.bytes",
              db.rocks().getAggregatedLongProperty(DatabaseWriter.PENDING_MERGE_BYTES),
          "stalled", stalled ? 1L : 0L);
    });
  }

  @Override
  public synchronized void close() {
    db.markClosed();
    long start = System.nanoTime();
    while (!db.lock.writeLock().tryLock()) {
      LockSupport.parkNanos(CLOSE_POLL_NANOS);
      if (System.nanoTime() - start > CLOSE_PATIENCE_NANOS && volume.measure() != Space.AMPLE) {
        failStalledWrite();
      }
    }
    try {
      if (!owned.isEmpty()) {
        flushAndFree();
      }
    } catch (RocksDBException e) {
      throw db.failure(e);
    } catch (StorageException e) {
      throw new UncheckedIOException(e);
    } finally {
      db.lock.writeLock().unlock();
    }
  }

  /// A write that stalled before the disk filled up waits inside RocksDB, with the shared lock.
  private void failStalledWrite() {
    db.lock.readLock().lock();
    try {
      if (db.hasInstance()) {
        db.rocks().cancelAllBackgroundWork(false);
      }
    } finally {
      db.lock.readLock().unlock();
    }
  }

  private void flushAndFree() throws RocksDBException, StorageException {
    readers.releaseViews();
    try {
      if (db.hasInstance()) {
        writer.flushOnceResumed();
      }
    } finally {
      db.closeInstance();
      free();
    }
  }
}
