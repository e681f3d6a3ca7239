package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.model.StateRecord;
import io.bowline.raft.rocksdb.engine.Engine.Reader;
import io.bowline.raft.rocksdb.engine.Engine.View;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Holds the batches that the Raft log has not stored yet on the heap, in front of an [Engine].
/// RocksDB may flush at any time, and a database that is ahead of its log does not open
/// (durability.md rule O5).
///
/// The tables must be read through this class, whose readers add the [HeldRows]. To a handler, the
/// held batches are like earlier commands of its own batch.
///
/// Owned by the thread that applies commands. Any thread may open a view, or run a sync task.
public final class HoldingEngine {
  /// About the heap that a batch and a row take, besides the keys and the values.
  private static final long BATCH_OVERHEAD_BYTES = 256;

  private static final long ROW_OVERHEAD_BYTES = 160;

  private static final class Batch {
    final long lastIndex;
    final NavigableMap<byte[], Optional<byte[]>> changes;
    final List<StateRecord> records;
    final long bytes;
    volatile boolean isWritten;

    Batch(
        long lastIndex, NavigableMap<byte[], Optional<byte[]>> changes, List<StateRecord> records) {
      this.lastIndex = lastIndex;
      this.changes = changes;
      this.records = records;
      this.bytes = bytes(changes, records);
    }
  }

  private final Engine engine;

  /// Oldest first. Invariant: each is newer than everything in the engine.
  private final Deque<Batch> held = new ArrayDeque<>();

  /// The changes of [#held]. A batch leaves them only after the engine has it.
  private volatile HeldRows rows = HeldRows.NONE;

  /// The rows of each open view, which keeps them on the heap after their release.
  private final Map<Object, HeldRows> viewedRows = new ConcurrentHashMap<>();

  private long heldBytes;
  private long storedIndex = Long.MAX_VALUE;

  public HoldingEngine(Engine engine) {
    this.engine = engine;
  }

  /// Returns a reader that is valid until the next write or release.
  public Reader latest() {
    return new Overlay(engine.latest(), rows, () -> {});
  }

  /// Like [#latest]; see [Engine#latestForQueries].
  public Reader latestForQueries() {
    return new Overlay(engine.latestForQueries(), rows, () -> {});
  }

  public View openView() {
    while (true) {
      HeldRows before = rows;
      View view = engine.openView();
      if (before == rows) {
        Object key = new Object();
        viewedRows.put(key, before);
        return new Overlay(
            view,
            before,
            () -> {
              viewedRows.remove(key);
              view.close();
            });
      }
      view.close(); // the engine may have a batch that is newer than those rows
    }
  }

  /// Writes or holds a batch, and takes ownership of its changes.
  ///
  /// @param lastIndex is asked only after a node has begun to hold, because only a node's batch
  ///   knows its end
  public void write(
      NavigableMap<byte[], Optional<byte[]>> changes,
      List<StateRecord> records,
      LongSupplier lastIndex) {
    if (storedIndex == Long.MAX_VALUE || lastIndex.getAsLong() <= storedIndex) {
      engine.write(changes, records);
    } else {
      // A codec may return an array that its caller reuses after the batch.
      changes.replaceAll((_, value) -> value.map(byte[]::clone));
      Batch batch = new Batch(lastIndex.getAsLong(), changes, records);
      held.add(batch);
      heldBytes += batch.bytes;
      rows = rows.plus(changes, batch.bytes);
    }
  }

  /// Implements [io.bowline.raft.SyncableState#holdWritesAfter].
  public long holdWritesAfter(long index) {
    storedIndex = index;
    if (!held.isEmpty() && held.getFirst().lastIndex <= index) {
      release(held.stream().takeWhile(batch -> batch.lastIndex <= index).toList());
    }
    // Otherwise, long scans could keep one budget of released rows from each stall.
    return held.isEmpty() ? 0 : heldBytes + rows.extraBytesOf(viewedRows.values());
  }

  /// Writes the oldest batches as one transaction. If that fails, they stay held.
  private void release(List<Batch> due) {
    NavigableMap<byte[], Optional<byte[]>> changes = KeySpan.newMap();
    List<StateRecord> records = new ArrayList<>();
    for (Batch batch : due) {
      changes.putAll(batch.changes);
      records.addAll(batch.records);
    }
    engine.write(changes, records);
    for (Batch batch : due) {
      batch.isWritten = true;
      heldBytes -= batch.bytes;
      held.removeFirst();
    }
    // Open views still read the old rows. The log stores all that it has queued with one fsync, so
    // a batch is rarely copied more than once.
    HeldRows remaining = HeldRows.NONE;
    for (Batch batch : held) {
      remaining = remaining.plus(batch.changes, batch.bytes);
    }
    rows = remaining;
  }

  /// Implements [io.bowline.raft.SyncableState#discardHeldWrites].
  public void discard() {
    held.clear();
    rows = HeldRows.NONE;
    heldBytes = 0;
    storedIndex = Long.MAX_VALUE;
  }

  /// Returns a task that makes all earlier writes durable, or fails if one is still held.
  public Runnable beginSync() {
    Batch newest = held.peekLast();
    if (newest == null) {
      return engine.beginSync();
    }
    return () -> {
      // The node compacts its log after a sync, so a sync must never miss a write.
      if (!newest.isWritten) {
        throw new IllegalStateException(
            "cannot sync the database, which has not written entry " + newest.lastIndex);
      }
      engine.beginSync().run();
    };
  }

  private static long bytes(Map<byte[], Optional<byte[]>> changes, List<StateRecord> records) {
    long bytes = BATCH_OVERHEAD_BYTES;
    for (Map.Entry<byte[], Optional<byte[]>> change : changes.entrySet()) {
      bytes += rowBytes(change.getKey(), change.getValue().orElse(null));
    }
    for (StateRecord record : records) {
      bytes += rowBytes(record.key(), record.value());
    }
    return bytes;
  }

  private static long rowBytes(byte[] key, byte @Nullable [] value) {
    return ROW_OVERHEAD_BYTES + key.length + (value == null ? 0 : value.length);
  }

  private record Overlay(Reader stored, HeldRows held, Runnable onClose) implements View {
    @Override
    public byte @Nullable [] get(byte[] key) {
      return stored.get(key);
    }

    @Override
    public boolean readPage(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page) {
      return stored.readPage(span, limit, page);
    }

    @Override
    public DeferredWrites deferred() {
      return stored.deferred();
    }

    @Override
    public void close() {
      onClose.run();
    }
  }
}
