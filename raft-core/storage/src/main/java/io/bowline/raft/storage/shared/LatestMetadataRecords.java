package io.bowline.raft.storage.shared;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Caches the latest metadata record of each replica and kind, and the segment that holds it.
/// Thread-safe.
public final class LatestMetadataRecords {
  private record Key(Incarnation owner, RecordKind kind) {}

  @SuppressWarnings("ArrayRecordComponent") // the array is never modified or compared
  private record Value(byte[] content, long segment) {}

  private final Map<Key, Value> all = new LinkedHashMap<>();
  private final AtomicLong liveBytes;

  LatestMetadataRecords(AtomicLong liveBytes) {
    this.liveBytes = liveBytes;
  }

  public synchronized byte @Nullable [] get(Incarnation owner, RecordKind kind) {
    Value value = all.get(new Key(owner, kind));
    return value == null ? null : value.content();
  }

  synchronized List<Incarnation> owners(RecordKind kind) {
    return all.keySet().stream().filter(key -> key.kind() == kind).map(Key::owner).toList();
  }

  synchronized void register(Incarnation owner, RecordKind kind, byte[] content, long logPosition) {
    Value before =
        all.put(new Key(owner, kind), new Value(content, SegmentFiles.segment(logPosition)));
    liveBytes.addAndGet(RecordKind.HEADER_BYTES + content.length - bytes(before));
  }

  public void put(BlockBuilder block, Incarnation owner, RecordKind kind, byte[] content) {
    register(owner, kind, content, block.add(kind, owner, content));
  }

  synchronized void remove(Incarnation owner) {
    for (RecordKind kind : RecordKind.values()) {
      liveBytes.addAndGet(-bytes(all.remove(new Key(owner, kind))));
    }
  }

  private static int bytes(@Nullable Value value) {
    return value == null ? 0 : RecordKind.HEADER_BYTES + value.content().length;
  }

  /// Returns a write that copies the segment's current metadata records to the end of the log, so
  /// that the segment can be deleted. The write skips any record that is superseded before it runs.
  synchronized PendingWrite copyOf(long segment) {
    List<Key> keys =
        all.entrySet().stream()
            .filter(one -> one.getValue().segment() == segment)
            .map(Map.Entry::getKey)
            .toList();
    int bytes = keys.stream().mapToInt(key -> bytes(all.get(key))).sum();
    return new PendingWrite(
        null, bytes, block -> keys.forEach(key -> copy(block, key, segment)), false, _ -> {});
  }

  private synchronized void copy(BlockBuilder block, Key key, long segment) {
    Value value = all.get(key);
    if (value != null && value.segment() == segment) {
      put(block, key.owner(), key.kind(), value.content());
    }
  }
}
