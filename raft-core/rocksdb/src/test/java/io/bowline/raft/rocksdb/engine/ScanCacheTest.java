package io.bowline.raft.rocksdb.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScanCacheTest {
  private static final Table<Long, byte[]> EVENTS =
      Table.of("events", KeyCodec.int64(), Codec.bytes());
  private static final KeySpan END = EVENTS.range().after(5L).span;

  @Test
  void onlyQueriesReadTheEndOfARangeFromTheCache(@TempDir Path directory) throws IOException {
    try (Engine engine = new RocksEngine(directory, 4 << 20)) {
      assertThat(new RocksView(engine.latestForQueries(), () -> false).entries(END)).isEmpty();
      NavigableMap<byte[], Optional<byte[]>> changes = KeySpan.newMap();
      changes.put(EVENTS.encodeKey(6L), Optional.of(new byte[] {1}));
      engine.write(changes, List.of());
      engine.beginSync().run();

      // RocksDB returns a new array for each read.
      assertThat(firstValue(engine.latestForQueries()))
          .containsExactly(1)
          .isSameAs(firstValue(engine.latestForQueries()))
          .isNotSameAs(firstValue(engine.latest()));
    }
  }

  private static byte[] firstValue(Engine.Reader reader) {
    return new RocksView(reader, () -> false).entries(END).findFirst().orElseThrow().getValue();
  }

  @Test
  void cacheCopiesValuesAndEmptiesWhenItIsFull() {
    ScanCache cache = new ScanCache(() -> 1_000);
    cache.onRead(END, List.of());
    byte[] reused = new byte[400];

    cache.onWritten(EVENTS.encodeKey(6L), reused);
    reused[0] = 1;
    assertThat(cache.get(END).firstEntry().getValue()).containsOnly(0);

    cache.onWritten(EVENTS.encodeKey(7L), reused);
    assertThat(cache.get(END)).isNull();
  }

  @Test
  void cachesOfManyDatabasesWithTheirOwnMemoryFitTheHeap() {
    long each = new MemoryBudget(256 << 20, 1).scanCacheLimit(/* openDatabases= */ 1_000);

    assertThat(1_000 * each)
        .isPositive()
        .isLessThanOrEqualTo(Runtime.getRuntime().maxMemory() / 64);
  }

  @Test
  void databasesThatShareMemoryGetSmallerCaches() {
    assertThat(new MemoryBudget(16L << 30, 1).scanCacheBytes()).isEqualTo(4 << 20);
    assertThat(new MemoryBudget(4_000L << 20, 1_000).scanCacheBytes()).isEqualTo(64 << 10);
  }
}
