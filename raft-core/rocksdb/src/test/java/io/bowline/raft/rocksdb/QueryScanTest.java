package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.rocksdb.engine.RocksEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QueryScanTest {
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
}
