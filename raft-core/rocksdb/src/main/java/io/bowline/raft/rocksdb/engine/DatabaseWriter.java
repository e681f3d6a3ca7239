package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.rocksdb.engine.DatabaseVolume.Space;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// Writes to RocksDB and flushes it, and decides what happens when space or file descriptors are
/// short (durability.md rule D-e).
///
/// A batch cannot be applied again, and waiting for space would block reads. A write that lacks
/// space is therefore [deferred][DeferredWrites], and the node refuses proposals until it has
/// succeeded. A sync or a restore fails with a retryable error instead.
///
/// [#write] and [#isOutOfSpace] take the database's lock. Callers of the other methods that use the
/// database must hold it.
final class DatabaseWriter {
  static final String PENDING_MERGE_BYTES = "rocksdb.estimate-pending-compaction-bytes";

  /// Only a replica with a long backlog defers this much. It then stops applying.
  private static final long MAX_DEFERRED_BYTES = 32L << 20;

  private static final long RETRY_NANOS = 100_000_000L;

  /// After it has run out of space, RocksDB looks for room every five seconds.
  private static final long RESUME_PATIENCE_NANOS = 15_000_000_000L;

  private static final int TYPICAL_RECORD_BYTES = 128;
  private static final long BATCH_ENTRY_OVERHEAD_BYTES = 8;

  private final GuardedDatabase db;
  private final DatabaseVolume volume;
  private final ReadCache cache;
  private final WriteOptions unlogged;

  /// Newer than everything in RocksDB. Replaced under the cache's monitor or the exclusive lock.
  private volatile DeferredWrites deferred = DeferredWrites.NONE;

  DatabaseWriter(GuardedDatabase db, DatabaseVolume volume, ReadCache cache, WriteOptions options) {
    this.db = db;
    this.volume = volume;
    this.cache = cache;
    this.unlogged = options.setDisableWAL(true);
  }

  DeferredWrites deferred() {
    return deferred;
  }

  /// The caller must hold the exclusive lock.
  void discardDeferred() {
    deferred = DeferredWrites.NONE;
  }

  void write(NavigableMap<byte[], Optional<byte[]>> changes, List<StateRecord> newRecords) {
    // A node stops before this point, unless a wrapper of the state machine hides the backlog.
    while (isBacklogFull() && isOutOfSpace()) {
      LockSupport.parkNanos(RETRY_NANOS); // holds no lock, so that close can end the wait
    }
    db.run(() -> {
      synchronized (cache) {
        if (!deferred.isEmpty()) {
          deferred = deferred.plus(changes, newRecords);
          writeDeferred();
        } else if (!tryWrite(changes, newRecords)) {
          deferred = deferred.plus(changes, newRecords);
        }
      }
    });
  }

  boolean isBacklogFull() {
    return deferred.bytes() > MAX_DEFERRED_BYTES;
  }

  /// Returns whether no write is deferred any longer.
  private boolean writeDeferred() throws RocksDBException, StorageException {
    synchronized (cache) {
      if (!deferred.isEmpty() && tryWrite(deferred.changes(), deferred.records().values())) {
        deferred = DeferredWrites.NONE;
      }
      return deferred.isEmpty();
    }
  }

  /// Returns false if the write must wait for space. The caller must hold the cache's monitor.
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
        add(batch, db.tables(), change.getKey(), change.getValue().orElse(null));
      }
      for (StateRecord record : newRecords) {
        add(batch, db.records(), record.key(), record.value());
      }
      db.rocks().write(unlogged.setNoSlowdown(space != Space.AMPLE), batch);
    } catch (RocksDBException e) {
      requireTemporary(e);
      return false;
    }
    changes.forEach((key, value) -> cache.onWritten(key, value.orElse(null)));
    return true;
  }

  private void requireTemporary(RocksDBException e) throws StorageException {
    if (RocksErrors.lacksDescriptors(e)) {
      // Retryable, so that it is not taken for damage. RocksDB stays stopped until it is reopened.
      throw RocksErrors.translate(db.describe(e), e);
    } else if (!RocksErrors.isTemporary(e)) {
      throw RocksErrors.permanent(db.describe(e), e);
    }
  }

  private Space measureSpace() throws RocksDBException {
    long mergeBytes = db.rocks().getAggregatedLongProperty(PENDING_MERGE_BYTES);
    if (db.areMergesPaused() && volume.hasLessFreeThan(2 * mergeBytes)) {
      // A compaction may stop this database, but a full volume stops every database and log on it.
      db.setMergesPaused(false);
    }
    volume.setNeeds(
        db.rocks().getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"), mergeBytes);
    return volume.measure();
  }

  boolean isOutOfSpace() {
    return (volume.space().compareTo(Space.LOW) >= 0 || !deferred.isEmpty())
        && db.call(this::seekSpace);
  }

  /// Returns whether space is still short.
  private boolean seekSpace() throws RocksDBException, StorageException {
    Space space = measureSpace();
    if (space == Space.LOW && hasActiveWrites()) {
      // Flush while it may still fit. After compression, there may even be room for more.
      try {
        requestFlush(/* waits= */ false);
      } catch (RocksDBException _) {
        // RocksDB is stalled or has failed, which the next write will find.
      }
    }
    return !writeDeferred() || space.compareTo(Space.LOW) >= 0;
  }

  /// Estimates the size of a batch, which RocksDB would otherwise copy each time that it grows.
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

  /// Makes all writes durable, or fails with a retryable error if space is short.
  void flush() throws RocksDBException, StorageException {
    if (measureSpace() == Space.EXHAUSTED && isFlushed()) {
      return;
    }
    requireSpace();
    try {
      requestFlush(/* waits= */ true);
    } catch (RocksDBException e) {
      requireTemporary(e);
      throw StorageException.full(db.describe(e));
    }
  }

  private void requestFlush(boolean waits) throws RocksDBException {
    requireRunning();
    try (FlushOptions options = new FlushOptions()) {
      // By default, a flush first waits for compactions to end a stall, and they may lack space.
      db.rocks()
          .flush(
              options.setWaitForFlush(waits).setAllowWriteStall(true),
              List.of(db.records(), db.tables()));
    }
  }

  /// Throws the error that has stopped RocksDB, if any. A stopped database still queues each flush
  /// request, drops one a second, and resumes only when none is left (RocksDB pull request 15132).
  private void requireRunning() throws RocksDBException {
    try (WriteOptions options = new WriteOptions();
        WriteBatch empty = new WriteBatch()) {
      db.rocks().write(options.setDisableWAL(true).setNoSlowdown(true), empty);
    } catch (RocksDBException e) {
      if (!RocksErrors.isStall(e)) {
        throw e;
      }
    }
  }

  /// Throws if a failed checksum, write or fsync has stopped RocksDB in the background. The node
  /// may have seen only a failed read, and a new instance would forget the worse error.
  void requireReopenable() throws StorageException {
    try {
      if (db.hasInstance() || db.hasOpenFailedToSync()) {
        requireRunning(); // without an instance, this throws the error of the open
      }
    } catch (RocksDBException e) {
      StorageException error = RocksErrors.permanent(db.describe(e), e);
      if (!error.isUnreadable()
          && !RocksErrors.isTemporary(e)
          && !RocksErrors.lacksDescriptors(e)) {
        throw error;
      }
    }
  }

  /// Looks at each place in the order in which writes pass through, so that it misses none.
  private boolean isFlushed() throws RocksDBException {
    return deferred.isEmpty()
        && !hasActiveWrites()
        && db.rocks().getAggregatedLongProperty("rocksdb.num-entries-imm-mem-tables") == 0;
  }

  private boolean hasActiveWrites() throws RocksDBException {
    return db.rocks().getAggregatedLongProperty("rocksdb.num-entries-active-mem-table") > 0;
  }

  void requireSpace() throws RocksDBException, StorageException {
    if (measureSpace() == Space.EXHAUSTED || !writeDeferred()) {
      throw noSpace();
    }
  }

  StorageException noSpace() {
    return StorageException.full(
        "the database in " + db.directory + " has no space left, or too many open files");
  }

  /// A flush repeats an earlier lack of space until RocksDB has noticed that there is room.
  void flushOnceResumed() throws RocksDBException, StorageException {
    long start = System.nanoTime();
    while (true) {
      try {
        flush();
        return;
      } catch (StorageException e) {
        if (!e.retryable()
            || RocksErrors.lacksDescriptors(e)
            || volume.space().compareTo(Space.LOW) >= 0
            || System.nanoTime() - start > RESUME_PATIENCE_NANOS) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }
}
