package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares reads with a [TreeMap], on both engines and across batch boundaries.
class TableScanTest {
  private static final Table<byte[], Long> TABLE = Table.of("t", KeyCodec.bytes(), Codec.int64());
  private static final Table<byte[], Long> NEIGHBOR =
      Table.of("t-", KeyCodec.bytes(), Codec.int64());
  private static final byte[] ALPHABET = {0, 1, 0x7F, (byte) 0x80, (byte) 0xFF};

  private final Random random = new Random(1);
  private final NavigableMap<byte[], Long> model = new TreeMap<>(Arrays::compareUnsigned);

  @TempDir private Path directory;

  private RocksStateMachine<Scripts.Script, Boolean> open(boolean onDisk) throws IOException {
    return onDisk ? Scripts.open(directory) : RocksStateMachine.inMemory(Scripts.APPLICATION);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void readsMatchASortedMap(boolean onDisk) throws Exception {
    try (var state = open(onDisk)) {
      for (int round = 0; round < 100; round++) {
        Scripts.Script[] batch = new Scripts.Script[random.nextInt(20)];
        Arrays.fill(batch, (Scripts.Script) this::writeAndCompare);
        Scripts.apply(state, batch);
        if (round == 50) {
          state.restore(new ByteArrayInputStream(Scripts.snapshot(state)));
        }
        assertThat(state.inspect(this::compareRandomRange)).isTrue();
      }
    }
  }

  private void writeAndCompare(RocksTransaction tx) {
    byte[] key = randomKey();
    tx.put(NEIGHBOR, key, -1L);
    if (random.nextInt(3) == 0) {
      tx.delete(TABLE, key);
      model.remove(key);
    } else {
      long value = random.nextLong();
      tx.put(TABLE, key, value);
      model.put(key, value);
    }
    byte[] other = randomKey();
    assertThat(tx.get(TABLE, other)).isEqualTo(Optional.ofNullable(model.get(other)));
    compareRandomRange(tx);
  }

  private boolean compareRandomRange(RocksView view) {
    Table.Range<byte[], Long> range = TABLE.range();
    List<byte[]> keys = new ArrayList<>(model.keySet());
    for (int bounds = random.nextInt(4); bounds > 0; bounds--) {
      byte[] bound = randomKey();
      int kind = random.nextInt(6);
      range =
          switch (kind) {
            case 0 -> range.from(bound);
            case 1 -> range.after(bound);
            case 2 -> range.before(bound);
            case 3 -> range.through(bound);
            case 4 -> range.withPrefix(bound);
            default -> range.reversed();
          };
      keys.removeIf(key -> !isKept(kind, key, bound));
      if (kind == 5) {
        Collections.reverse(keys);
      }
    }
    assertThat(view.scan(range).map(entry -> describe(entry.getKey(), entry.getValue())).toList())
        .isEqualTo(keys.stream().map(key -> describe(key, model.get(key))).toList());
    return true;
  }

  private static boolean isKept(int kind, byte[] key, byte[] bound) {
    int order = Arrays.compareUnsigned(key, bound);
    return switch (kind) {
      case 0 -> order >= 0;
      case 1 -> order > 0;
      case 2 -> order < 0;
      case 3 -> order <= 0;
      case 4 -> order == 0 || Arrays.mismatch(key, bound) == bound.length;
      default -> true;
    };
  }

  private static String describe(byte[] key, long value) {
    return Arrays.toString(key) + value;
  }

  private byte[] randomKey() {
    byte[] key = new byte[random.nextInt(4)];
    for (int i = 0; i < key.length; i++) {
      key[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
    return key;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void scanSeesWritesAheadOfItWhetherOrNotEarlierCommandsAreCommitted(boolean committed)
      throws Exception {
    Table<Long, Long> table = Table.of("numbers", KeyCodec.int64(), Codec.int64());
    List<Long> seen = new ArrayList<>();
    Scripts.Script fill = tx -> List.of(10L, 20L, 30L, 40L).forEach(key -> tx.put(table, key, 0L));
    Scripts.Script scan =
        tx ->
            tx.scan(table)
                .forEach(entry -> {
                  seen.add(entry.getKey());
                  if (entry.getKey() == 20) {
                    tx.put(table, 15L, 0L);
                    tx.put(table, 25L, 0L);
                    tx.delete(table, 30L);
                  }
                });

    try (var state = open(false)) {
      if (committed) {
        Scripts.apply(state, fill);
        Scripts.apply(state, scan);
      } else {
        Scripts.apply(state, fill, scan);
      }
    }

    assertThat(seen).containsExactly(10L, 20L, 25L, 40L);
  }
}
