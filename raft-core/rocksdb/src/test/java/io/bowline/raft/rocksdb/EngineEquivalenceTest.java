package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.rocksdb.engine.MemoryEngine;
import io.bowline.raft.rocksdb.engine.RocksEngine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Gives the same random operations to a [RocksEngine] and a [MemoryEngine], and compares every
/// kind of read. The database has the least memory, so its caches overflow often.
@Tag("slow")
class EngineEquivalenceTest {
  private static final Table<Long, byte[]> TABLE = Table.of("t", KeyCodec.int64(), Codec.bytes());
  private static final int KEYS = 200;
  private static final int RANGE_KEYS = 10;

  private final Engine model = new MemoryEngine();
  @TempDir private Path directory;
  private volatile boolean isFull;
  private Random random;
  private Engine engine;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void readsMatchThroughRestoresAndAFullDisk(long seed) throws IOException {
    random = new Random(seed);
    ForwardingDisk disk =
        new ForwardingDisk(new FileDisk()) {
          @Override
          public long usableBytes(Path path) {
            return isFull ? 0 : Long.MAX_VALUE;
          }
        };
    engine = RocksConfig.defaults().withMemoryBytes(4 << 20).openEngine(directory, disk);
    try {
      for (int step = 0; step < 1_500; step++) {
        change();
        for (int query = 0; query < 3; query++) {
          compare(engine.latestForQueries(), model.latest());
        }
        compare(engine.latest(), model.latest());
        assertThat(describe(engine.records())).isEqualTo(describe(model.records()));
      }
    } finally {
      isFull = false;
      engine.close();
    }
  }

  private void change() throws IOException {
    switch (random.nextInt(150)) {
      case 0 -> restore();
      case 1, 2 -> setFull(!isFull);
      case 3 -> {
        setFull(false);
        engine.beginSync().run();
        engine.reopen();
      }
      case 4, 5, 6 -> compareViews();
      case 7 -> loseWritesAndHeal();
      default -> write();
    }
  }

  private void setFull(boolean full) {
    isFull = full;
    if (full) {
      write();
      assertThatThrownBy(engine.beginSync()::run).hasMessageContaining("no space");
    }
    assertThat(engine.isOutOfSpace()).isEqualTo(full);
  }

  private void restore() throws IOException {
    NavigableMap<byte[], byte[]> entries = KeySpan.newMap();
    for (int i = random.nextInt(40); i > 0; i--) {
      entries.put(randomKey(), randomValue());
    }
    setFull(false);
    for (Engine each : List.of(engine, model)) {
      Iterator<Map.Entry<byte[], byte[]>> source = entries.entrySet().iterator();
      each.replaceTables(() -> source.hasNext() ? source.next() : null);
    }
  }

  /// The model cannot tell which writes a reopening loses, so RocksDB is the reference for that.
  private void loseWritesAndHeal() {
    setFull(false);
    engine.reopen();
    for (int query = 0; query < 20; query++) {
      compare(engine.latestForQueries(), engine.latest());
    }
    engine.recreate();
    model.recreate();
  }

  private void compareViews() {
    try (Engine.View actual = engine.openView();
        Engine.View expected = model.openView()) {
      for (int i = 0; i < 10; i++) {
        write();
        compare(actual, expected);
      }
    }
  }

  private void write() {
    NavigableMap<byte[], Optional<byte[]>> changes = KeySpan.newMap();
    for (int i = random.nextInt(8); i >= 0; i--) {
      changes.put(
          randomKey(), random.nextBoolean() ? Optional.of(randomValue()) : Optional.empty());
    }
    List<StateRecord> records = List.of(randomRecord(), randomRecord());
    model.write(changes, records);
    engine.write(changes, records);
  }

  private StateRecord randomRecord() {
    byte[] key = {(byte) random.nextInt(4)};
    if (random.nextBoolean()) {
      return StateRecord.delete(key);
    }
    return StateRecord.put(key, randomValue());
  }

  private byte[] randomKey() {
    return TABLE.encodeKey((long) random.nextInt(KEYS));
  }

  /// Returns a number, with padding that is sometimes too long for the caches.
  private byte[] randomValue() {
    int padding = random.nextInt(50) == 0 ? 5_000 : random.nextInt(300);
    return ByteBuffer.allocate(Long.BYTES + padding).putLong(random.nextLong()).array();
  }

  /// Most scans reach one of a few ends, as those of watches do.
  private void compare(Engine.Reader actual, Engine.Reader expected) {
    long first = random.nextInt(KEYS);
    long end =
        random.nextInt(10) == 0
            ? first + random.nextInt(40)
            : (first / RANGE_KEYS + 1) * RANGE_KEYS;
    KeySpan ascending = TABLE.range().from(first).before(end).span;
    KeySpan span = random.nextInt(4) == 0 ? ascending.reversed() : ascending;
    int limit = 1 + random.nextInt(20);

    assertThat(scan(actual, span, limit)).isEqualTo(scan(expected, span, limit));
    assertThat(get(actual, first)).isEqualTo(get(expected, first));
  }

  private static List<String> scan(Engine.Reader reader, KeySpan span, int limit) {
    return new RocksView(reader, () -> false)
        .entries(span)
        .limit(limit)
        .map(entry -> TABLE.decodeKey(entry.getKey()) + "=" + Arrays.hashCode(entry.getValue()))
        .toList();
  }

  private static Optional<Integer> get(Engine.Reader reader, long key) {
    return new RocksView(reader, () -> false).get(TABLE, key).map(Arrays::hashCode);
  }

  private static List<String> describe(List<StateRecord> records) {
    return records.stream()
        .map(each -> each.key()[0] + "=" + Arrays.hashCode(each.value()))
        .toList();
  }
}
