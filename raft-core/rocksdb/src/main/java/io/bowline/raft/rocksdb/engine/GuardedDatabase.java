package io.bowline.raft.rocksdb.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// The open RocksDB instance and its column families, with the lock that keeps them live.
///
/// RocksDB crashes the JVM if an object is used after it was freed. Every native call therefore
/// holds the shared lock and checks that its objects are live, and the objects that threads share
/// are freed only under the exclusive lock. An iterator never outlives one call.
final class GuardedDatabase {
  // The names include the format version. RocksDB refuses to open a database that has a column
  // family that the caller does not list, so a release cannot misread a later format.
  static final byte[] TABLES = "bowline.tables.1".getBytes(US_ASCII);
  static final byte[] RECORDS = "bowline.records.1".getBytes(US_ASCII);

  interface NativeCall<T extends @Nullable Object> {
    T run() throws RocksDBException, IOException;
  }

  interface NativeAction {
    void run() throws RocksDBException, IOException;
  }

  final Path directory;
  final ReadWriteLock lock = new ReentrantReadWriteLock();
  private final EngineOptions engineOptions;

  // Replaced under the exclusive lock, so callers must not keep them after they release the lock.
  private RocksDB database;
  private ColumnFamilyHandle records;
  private ColumnFamilyHandle tables;

  /// Set before a close waits for the lock, so that a long restore gives up.
  private volatile boolean closed;

  private final AtomicBoolean mergesPaused = new AtomicBoolean();

  /// Why there is no instance, or null if there is one. The accessors of the handles throw it.
  private volatile @Nullable StorageException absence;

  @SuppressWarnings("NullAway.Init") // The handles are set before absence is first cleared.
  GuardedDatabase(Path directory, EngineOptions engineOptions) {
    this.directory = directory;
    this.engineOptions = engineOptions;
    this.absence = notOpen();
  }

  /// Opens or creates the database. Any earlier instance must be closed.
  void open() throws StorageException {
    try {
      DatabaseOwnership.claim(directory);
      openInstance();
      DatabaseOwnership.onOpened(directory);
    } catch (RocksDBException | IOException e) {
      closeInstance();
      String what = "cannot open the database in " + directory;
      StorageException error =
          e instanceof IOException other
              ? StorageException.of(what, other)
              : RocksErrors.translate(
                  what + ": " + e.getMessage() + ". See docs/guide/database.md",
                  (RocksDBException) e);
      absence = error;
      throw error;
    }
  }

  private void openInstance() throws RocksDBException, IOException {
    // A compaction could otherwise start at once, and meet the damage of the previous instance.
    engineOptions.tables.setDisableAutoCompactions(mergesPaused.get());
    engineOptions.records.setDisableAutoCompactions(mergesPaused.get());
    List<ColumnFamilyHandle> handles = new ArrayList<>();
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
    records = handles.get(1);
    tables = handles.get(2);
    absence = null;
  }

  /// Closes any instance without a flush. The caller must hold the exclusive lock.
  void closeInstance() {
    if (hasInstance()) {
      absence = notOpen();
      database.close(); // also frees the column family handles
    }
  }

  private StorageException notOpen() {
    return new StorageException("the database in " + directory + " is not open");
  }

  boolean hasInstance() {
    return absence == null;
  }

  /// Whether the last open failed in an fsync, which RocksDB reports only as text.
  boolean hasOpenFailedToSync() {
    StorageException reason = absence;
    return reason != null
        && String.valueOf(reason.getMessage()).matches("(?s).*While f(data)?sync.*");
  }

  private <T> T live(T handle) {
    StorageException reason = absence;
    if (reason != null) {
      throw new UncheckedIOException(reason);
    }
    return handle;
  }

  /// Empties the tables. The caller must hold the exclusive lock.
  void recreateTables() throws RocksDBException {
    ColumnFamilyHandle old = tables();
    database.dropColumnFamily(old);
    engineOptions.tables.setDisableAutoCompactions(mergesPaused.get());
    tables = database.createColumnFamily(new ColumnFamilyDescriptor(TABLES, engineOptions.tables));
    database.destroyColumnFamilyHandle(old);
  }

  RocksDB rocks() {
    return live(database);
  }

  ColumnFamilyHandle records() {
    return live(records);
  }

  ColumnFamilyHandle tables() {
    return live(tables);
  }

  /// Runs an action under the shared lock.
  void run(NativeAction action) {
    run(lock.readLock(), action);
  }

  private void run(Lock held, NativeAction action) {
    var _ =
        call(
            held,
            () -> {
              action.run();
              return true;
            });
  }

  void runExclusively(NativeAction action) {
    run(lock.writeLock(), action);
  }

  /// Computes a result under the shared lock.
  <T> T call(NativeCall<T> call) {
    return call(lock.readLock(), call);
  }

  private <T> T call(Lock held, NativeCall<T> call) {
    held.lock();
    try {
      requireOpen();
      return call.run();
    } catch (RocksDBException | IOException e) {
      UncheckedIOException failure =
          e instanceof IOException other
              ? new UncheckedIOException(other)
              : failure((RocksDBException) e);
      if (failure.getCause() instanceof StorageException error
          && (error.isCorrupt() || error.isUnreadable())) {
        setMergesPaused(true);
      }
      throw failure;
    } finally {
      held.unlock();
    }
  }

  /// A compaction that meets damage stops all writes for good (RocksDB's db/error_handler.cc), so a
  /// damaged database must not compact. RocksDB then also lifts its limits on uncompacted files.
  /// The caller must hold the lock.
  void setMergesPaused(boolean paused) {
    if (mergesPaused.getAndSet(paused) == paused || !hasInstance()) {
      return;
    }
    var options = MutableColumnFamilyOptions.builder().setDisableAutoCompactions(paused).build();
    for (ColumnFamilyHandle family : List.of(tables, records)) {
      try {
        database.setOptions(family, options);
      } catch (RocksDBException _) {
        // Only the OPTIONS file was not written, or RocksDB has stopped already.
      }
    }
  }

  boolean areMergesPaused() {
    return mergesPaused.get();
  }

  /// Makes all later calls fail.
  void markClosed() {
    closed = true;
  }

  void requireOpen() {
    if (closed) {
      throw new IllegalStateException(
          "the database in " + directory + " is closed. Close it only after its node");
    }
  }

  UncheckedIOException failure(RocksDBException e) {
    return new UncheckedIOException(RocksErrors.translate(describe(e), e));
  }

  String describe(RocksDBException e) {
    return "the database in " + directory + " failed: " + e.getMessage();
  }
}
