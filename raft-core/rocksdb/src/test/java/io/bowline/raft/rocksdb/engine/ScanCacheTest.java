package io.bowline.raft.rocksdb.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScanCacheTest {
  private static final KeySpan END = KeySpan.startingWith(new byte[] {1}).past(key(5));

  private static byte[] key(long number) {
    return ByteBuffer.allocate(1 + Long.BYTES).put((byte) 1).putLong(number).array();
  }

  @Test
  void cacheCopiesValuesAndEmptiesWhenItIsFull() {
    ScanCache cache = new ScanCache(() -> 1_000);
    cache.onRead(END, List.of());
    byte[] reused = new byte[400];

    cache.onWritten(key(6L), reused);
    reused[0] = 1;
    assertThat(cache.get(END).firstEntry().getValue()).containsOnly(0);

    cache.onWritten(key(7L), reused);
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
