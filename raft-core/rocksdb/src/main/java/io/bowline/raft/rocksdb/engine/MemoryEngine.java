package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// An engine on the heap, for the simulator. It is deterministic, and can lose unsynced writes.
/// Each view copies the tables, so it suits only small states.
public final class MemoryEngine implements Engine {
  /// Older writes become durable without a sync, as when RocksDB flushes a full write buffer.
  private static final int MAX_UNSYNCED_WRITES = 256;

  /// The changes that undo one write.
  private record Undo(
      NavigableMap<byte[], Optional<byte[]>> tables,
      NavigableMap<byte[], Optional<byte[]>> records) {}

  private final NavigableMap<byte[], byte[]> tables = KeySpan.newMap();
  private final NavigableMap<byte[], byte[]> records = KeySpan.newMap();
  private final Reader latest = new MapView(tables);

  /// One element for each write that is not durable, oldest first.
  private final Deque<Undo> unsynced = new ArrayDeque<>();

  private long writeCount;
  private boolean closed;

  /// Returns a copy that has lost none, some or all of the unsynced writes.
  public synchronized MemoryEngine afterCrash() {
    MemoryEngine survivor = new MemoryEngine();
    survivor.tables.putAll(tables);
    survivor.records.putAll(records);
    survivor.writeCount = writeCount + 1;
    SplittableRandom random = new SplittableRandom(writeCount);
    int lost = random.nextBoolean() ? unsynced.size() : random.nextInt(unsynced.size() + 1);
    Iterator<Undo> newestFirst = unsynced.descendingIterator();
    for (int i = 0; i < lost; i++) {
      Undo undo = newestFirst.next();
      change(survivor.tables, undo.tables());
      change(survivor.records, undo.records());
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
    return new MapView(new TreeMap<>(tables));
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
    unsynced.add(new Undo(change(tables, changes), change(records, recordChanges)));
    writeCount++;
    markDurable(writeCount - MAX_UNSYNCED_WRITES);
  }

  /// Makes the changes, and returns those that undo them.
  private static NavigableMap<byte[], Optional<byte[]>> change(
      NavigableMap<byte[], byte[]> target, NavigableMap<byte[], Optional<byte[]>> changes) {
    NavigableMap<byte[], Optional<byte[]>> undo = KeySpan.newMap();
    changes.forEach((key, value) -> {
      byte[] old = value.isPresent() ? target.put(key, value.get()) : target.remove(key);
      undo.put(key, Optional.ofNullable(old));
    });
    return undo;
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
    tables.clear();
    for (var entry = entries.next(); entry != null; entry = entries.next()) {
      tables.put(entry.getKey(), entry.getValue());
    }
  }

  @Override
  public synchronized void recreate() {
    requireOpen();
    unsynced.clear();
    tables.clear();
    records.clear();
  }

  @Override
  public synchronized long estimatedBytes() {
    requireOpen();
    return tables.entrySet().stream()
        .mapToLong(entry -> (long) entry.getKey().length + entry.getValue().length)
        .sum();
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
    private final NavigableMap<byte[], byte[]> entries;
    private volatile boolean released;

    MapView(NavigableMap<byte[], byte[]> entries) {
      this.entries = entries;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      synchronized (MemoryEngine.this) {
        requireUsable();
        return entries.get(key);
      }
    }

    @Override
    public boolean readPage(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page) {
      synchronized (MemoryEngine.this) {
        requireUsable();
        return Reader.copyPage(span.partOf(entries), limit, page);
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
      released = true;
    }
  }
}
