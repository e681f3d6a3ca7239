package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.model.StateRecord;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// Writes that wait on the heap for disk space, merged into one transaction. A crash loses them,
/// like any other newest writes. The maps are never modified.
public record DeferredWrites(
    NavigableMap<byte[], Optional<byte[]>> changes, NavigableMap<byte[], StateRecord> records) {
  static final DeferredWrites NONE = new DeferredWrites(KeySpan.newMap(), KeySpan.newMap());

  private static final long ENTRY_OVERHEAD_BYTES = 100;

  DeferredWrites plus(NavigableMap<byte[], Optional<byte[]>> later, List<StateRecord> newRecords) {
    DeferredWrites sum = new DeferredWrites(KeySpan.newMap(), KeySpan.newMap());
    sum.changes.putAll(changes);
    sum.changes.putAll(later);
    sum.records.putAll(records);
    newRecords.forEach(record -> sum.records.put(record.key(), record));
    return sum;
  }

  boolean isEmpty() {
    return changes.isEmpty() && records.isEmpty();
  }

  /// Estimates the heap that the changes take. The group's settings bound the records.
  long bytes() {
    long bytes = 0;
    for (var change : changes.entrySet()) {
      bytes += ENTRY_OVERHEAD_BYTES + change.getKey().length;
      bytes += change.getValue().map(value -> value.length).orElse(0);
    }
    return bytes;
  }
}
