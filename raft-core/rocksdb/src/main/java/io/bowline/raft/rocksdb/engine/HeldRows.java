package io.bowline.raft.rocksdb.engine;

import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The rows that a sequence of [held][HoldingEngine] batches has changed. An empty value is a
/// deletion.
///
/// An instance never changes for its readers, which may be on any thread. Its successors share its
/// map, and add newer versions that it skips. Adding a batch therefore copies no earlier rows.
public final class HeldRows {
  static final HeldRows NONE = new HeldRows(Collections.emptyNavigableMap(), new AtomicLong(), 0);

  /// A row as the batch with this number has left it.
  private record Version(long batch, Optional<byte[]> value, @Nullable Version older) {}

  private final NavigableMap<byte[], Version> newestVersions;

  /// The heap that the shared map takes, including the versions that this instance skips.
  private final AtomicLong mapBytes;

  private final long batches;

  private HeldRows(
      NavigableMap<byte[], Version> newestVersions, AtomicLong mapBytes, long batches) {
    this.newestVersions = newestVersions;
    this.mapBytes = mapBytes;
    this.batches = batches;
  }

  /// Returns these rows with one more batch. Apart from [#NONE], each has one successor.
  HeldRows plus(Map<byte[], Optional<byte[]>> changes, long bytes) {
    NavigableMap<byte[], Version> shared =
        batches == 0 ? new ConcurrentSkipListMap<>(Arrays::compareUnsigned) : newestVersions;
    changes.forEach(
        (key, value) -> shared.compute(key, (_, old) -> new Version(batches + 1, value, old)));
    AtomicLong sharedBytes = batches == 0 ? new AtomicLong() : mapBytes;
    sharedBytes.addAndGet(bytes);
    return new HeldRows(shared, sharedBytes, batches + 1);
  }

  /// Returns the heap that the other instances keep in addition to this one.
  @SuppressWarnings("ReferenceEquality") // compares identities
  long extraBytesOf(Collection<HeldRows> others) {
    return others.stream()
        .map(other -> other.mapBytes)
        .filter(bytes -> bytes != mapBytes)
        .distinct()
        .mapToLong(AtomicLong::get)
        .sum();
  }

  /// Returns the key's change, or null if it has none.
  @SuppressWarnings("NullableOptional") // like Map.get, on a map whose empty values are deletions
  public @Nullable Optional<byte[]> get(byte[] key) {
    Version version = batches == 0 ? null : visible(newestVersions.get(key));
    return version == null ? null : version.value();
  }

  /// Returns the first change that a scan of the span would visit, or null if there is none.
  public Map.@Nullable Entry<byte[], Optional<byte[]>> firstIn(KeySpan span) {
    Map.Entry<byte[], Version> row = batches == 0 ? null : span.firstIn(newestVersions);
    for (; row != null; row = span.past(row.getKey()).firstIn(newestVersions)) {
      Version version = visible(row.getValue());
      if (version != null) {
        return Map.entry(row.getKey(), version.value());
      }
    }
    return null;
  }

  private @Nullable Version visible(@Nullable Version newest) {
    Version version = newest;
    while (version != null && version.batch() > batches) {
      version = version.older();
    }
    return version;
  }
}
