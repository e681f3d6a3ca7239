package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// An engine on the heap, for the simulator. It is deterministic, and can lose unsynced writes.
///
/// A view copies nothing when it opens. It reads the current tables, and keeps only the old values
/// of the rows that are written while it is open.
public final class MemoryEngine implements Engine {
  /// Older writes become durable without a sync, as when RocksDB flushes a full write buffer.
  private static final int MAX_UNSYNCED_WRITES = 256;

  /// The changes that undo one write.
  private record Undo(
      NavigableMap<byte[], Optional<byte[]>> tables,
      NavigableMap<byte[], Optional<byte[]>> records) {}

  private final NavigableMap<byte[], byte[]> tables = KeySpan.newMap();
  private final NavigableMap<byte[], byte[]> records = KeySpan.newMap();
  private final Reader latest = new MapView();
  private final List<MapView> openViews = new ArrayList<>();

  /// One element for each write that is not durable, oldest first.
  private final Deque<Undo> unsynced = new ArrayDeque<>();

  /// The total length of the keys and values in [#tables].
  private long tableBytes;

  private long writeCount;
  private boolean closed;

  /// Returns a copy that has lost none, some or all of the unsynced writes.
  public synchronized MemoryEngine afterCrash() {
    MemoryEngine survivor = new MemoryEngine();
    survivor.tables.putAll(tables);
    survivor.tableBytes = tableBytes;
    survivor.records.putAll(records);
    survivor.writeCount = writeCount + 1;
    SplittableRandom random = new SplittableRandom(writeCount);
    int lost = random.nextBoolean() ? unsynced.size() : random.nextInt(unsynced.size() + 1);
    Iterator<Undo> newestFirst = unsynced.descendingIterator();
    for (int i = 0; i < lost; i++) {
      Undo undo = newestFirst.next();
      change(survivor::setRow, undo.tables());
      change(survivor::setRecord, undo.records());
    }
    return survivor;
  }

  @Override
  public Reader latest() {
    return latest;
  }

  @Override
  public synchronized View openView() {
    requireOpen();
    MapView view = new MapView();
    openViews.add(view);
    return view;
  }

  @Override
  public synchronized List<StateRecord> records() {
    requireOpen();
    return records.entrySet().stream()
        .map(entry -> StateRecord.put(entry.getKey(), entry.getValue()))
        .toList();
  }

  @Override
  public synchronized void write(
      NavigableMap<byte[], Optional<byte[]>> changes, List<StateRecord> newRecords) {
    requireOpen();
    NavigableMap<byte[], Optional<byte[]>> recordChanges = KeySpan.newMap();
    for (StateRecord record : newRecords) {
      recordChanges.put(record.key(), Optional.ofNullable(record.value()));
    }
    unsynced.add(new Undo(change(this::setRow, changes), change(this::setRecord, recordChanges)));
    writeCount++;
    markDurable(writeCount - MAX_UNSYNCED_WRITES);
  }

  /// Makes the changes, and returns those that undo them.
  private static NavigableMap<byte[], Optional<byte[]>> change(
      BiFunction<byte[], Optional<byte[]>, Optional<byte[]>> setter,
      NavigableMap<byte[], Optional<byte[]>> changes) {
    NavigableMap<byte[], Optional<byte[]>> undo = KeySpan.newMap();
    changes.forEach((key, value) -> undo.put(key, setter.apply(key, value)));
    return undo;
  }

  /// Writes or deletes a row, and returns its old value. Every change of a row passes through here.
  private Optional<byte[]> setRow(byte[] key, Optional<byte[]> value) {
    Optional<byte[]> old = set(tables, key, value);
    tableBytes += bytesOf(key, value) - bytesOf(key, old);
    openViews.forEach(view -> view.oldValues.putIfAbsent(key, old));
    return old;
  }

  private Optional<byte[]> setRecord(byte[] key, Optional<byte[]> value) {
    return set(records, key, value);
  }

  private static Optional<byte[]> set(Map<byte[], byte[]> map, byte[] key, Optional<byte[]> value) {
    return Optional.ofNullable(value.isPresent() ? map.put(key, value.get()) : map.remove(key));
  }

  private static long bytesOf(byte[] key, Optional<byte[]> value) {
    return value.isPresent() ? (long) key.length + value.get().length : 0;
  }

  private void clearTables() {
    List.copyOf(tables.keySet()).forEach(key -> setRow(key, Optional.empty()));
  }

  @Override
  public synchronized Runnable beginSync() {
    requireOpen();
    long covered = writeCount;
    return () -> markDurable(covered);
  }

  private synchronized void markDurable(long writes) {
    while (unsynced.size() > writeCount - writes) {
      unsynced.removeFirst();
    }
  }

  @Override
  public synchronized void replaceTables(EntrySource entries) throws IOException {
    requireOpen();
    unsynced.clear();
    clearTables();
    for (var entry = entries.next(); entry != null; entry = entries.next()) {
      setRow(entry.getKey(), Optional.of(entry.getValue()));
    }
  }

  @Override
  public synchronized void recreate() {
    requireOpen();
    unsynced.clear();
    clearTables();
    records.clear();
  }

  @Override
  public synchronized long estimatedBytes() {
    requireOpen();
    return tableBytes;
  }

  @Override
  public synchronized void close() {
    unsynced.clear();
    closed = true;
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the database is closed");
    }
  }

  private final class MapView implements View {
    /// Hides the rows that have changed since the view opened. An empty value is an absent row.
    private final NavigableMap<byte[], Optional<byte[]>> oldValues = KeySpan.newMap();

    private boolean released;

    @Override
    public byte @Nullable [] get(byte[] key) {
      synchronized (MemoryEngine.this) {
        requireUsable();
        Optional<byte[]> old = oldValues.get(key);
        return old != null ? old.orElse(null) : tables.get(key);
      }
    }

    @Override
    public boolean readPage(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page) {
      synchronized (MemoryEngine.this) {
        requireUsable();
        if (span.firstIn(oldValues) == null) {
          return Reader.copyPage(span.partOf(tables), limit, page);
        }
        for (KeySpan rest = span; page.size() < limit; ) {
          var current = rest.firstIn(tables);
          var old = rest.firstIn(oldValues);
          if (old != null
              && (current == null || rest.compare(old.getKey(), current.getKey()) <= 0)) {
            old.getValue().ifPresent(value -> page.add(Map.entry(old.getKey(), value)));
            rest = rest.past(old.getKey());
          } else if (current != null) {
            page.add(current);
            rest = rest.past(current.getKey());
          } else {
            return false;
          }
        }
        return true;
      }
    }

    private void requireUsable() {
      requireOpen();
      if (released) {
        throw new IllegalStateException("the view is closed");
      }
    }

    @Override
    public void close() {
      synchronized (MemoryEngine.this) {
        released = true;
        openViews.remove(this);
      }
    }
  }
}
