package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Stores the tables, as one sorted map of bytes, and Bowline's records. A crash may undo the
/// newest calls of [#write], each as a whole.
///
/// Thread-safe. Storage errors are thrown as an [UncheckedIOException] whose cause is a
/// [io.bowline.raft.disk.StorageException]. Any use of a closed engine or view throws
/// [IllegalStateException].
public interface Engine extends AutoCloseable {
  /// Reads the tables. The returned arrays must not be modified.
  interface Reader {
    byte @Nullable [] get(byte[] key);

    /// Puts the span's first entries in the empty `page`: at most `limit`, and at least one if
    /// there is any. The span must not be empty.
    ///
    /// @return whether more entries may follow
    boolean readPage(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page);

    /// Implements [#readPage] for a span whose entries are on the heap.
    static boolean copyPage(
        Map<byte[], byte[]> entries, int limit, Deque<Map.Entry<byte[], byte[]>> page) {
      var iterator = entries.entrySet().iterator();
      for (int i = 0; i < limit && iterator.hasNext(); i++) {
        page.add(Map.Entry.copyOf(iterator.next()));
      }
      return iterator.hasNext();
    }

    /// Returns the writes that wait for disk space. They hide what the other methods return.
    default DeferredWrites deferred() {
      return DeferredWrites.NONE;
    }

    /// Returns the writes that wait for the Raft log. They also hide the deferred ones.
    default HeldRows held() {
      return HeldRows.NONE;
    }
  }

  /// The tables at one point in time. It may be unusable after [Engine#replaceTables].
  interface View extends Reader, AutoCloseable {
    /// Idempotent.
    @Override
    void close();
  }

  /// Supplies entries in strictly ascending order.
  interface EntrySource {
    /// Returns the next entry, or null after the last one.
    Map.@Nullable Entry<byte[], byte[]> next() throws IOException;
  }

  /// Returns a reader that always sees the latest writes.
  Reader latest();

  /// Like [#latest], but may use a [ScanCache]. Commands and timers must not use it.
  default Reader latestForQueries() {
    return latest();
  }

  View openView();

  /// Reads up to `limit` of a span's first entries with bounded work, and with no effect on the
  /// engine. It may miss the writes that wait for disk space or for the Raft log.
  ///
  /// @return null if there is no answer, because of a storage error or very many deleted keys
  default @Nullable List<Map.Entry<byte[], byte[]>> probe(KeySpan span, int limit) {
    Deque<Map.Entry<byte[], byte[]>> page = new ArrayDeque<>();
    latest().readPage(span, limit, page);
    return List.copyOf(page);
  }

  List<StateRecord> records();

  /// Changes the tables and the records atomically. An empty value deletes its key.
  void write(NavigableMap<byte[], Optional<byte[]>> changes, List<StateRecord> records);

  /// Returns a task that makes all earlier writes durable.
  Runnable beginSync();

  /// Replaces all tables, durably but not atomically.
  void replaceTables(EntrySource entries) throws IOException;

  /// Replaces the tables and the records by empty ones, without reading them. Closes all views.
  void recreate();

  /// Implements [io.bowline.raft.ComparableState#scrubbingView], if there are files.
  default Optional<StateSnapshot> fileVerifier() {
    return Optional.empty();
  }

  /// Returns to the last durable write, as a restart would. Closes all views.
  default void reopen() {
    throw new UnsupportedOperationException("this engine has no files");
  }

  /// Estimates the total length of the tables' keys and values.
  long estimatedBytes();

  /// Returns the directory, if this engine has files.
  default Optional<Path> location() {
    return Optional.empty();
  }

  /// Implements [io.bowline.raft.DurableState#isOutOfDiskSpace].
  default boolean isOutOfSpace() {
    return false;
  }

  /// Implements [io.bowline.raft.DurableState#isWriteBacklogFull].
  default boolean isBacklogFull() {
    return false;
  }

  /// Implements [io.bowline.raft.DurableState#diskBytesToKeepFree].
  default long bytesToKeepFree(Path other) {
    return 0;
  }

  /// Implements [io.bowline.raft.DurableState#databaseMetrics].
  default Map<String, Long> metrics() {
    return Map.of();
  }

  /// Syncs and closes the engine and its views, after the calls in progress. Idempotent.
  @Override
  void close();
}
