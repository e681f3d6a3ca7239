package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.Scripts.Script;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares [Table.Range#withFirst] with a sorted map, for random keys and writes.
class PairRangeTest {
  private record Key<A>(A first, String second) {}

  @TempDir private Path directory;

  private static <A> KeyCodec<Key<A>> pairOf(KeyCodec<A> first) {
    return KeyCodec.pair(Key<A>::new, Key::first, first, Key::second, KeyCodec.utf8());
  }

  /// Short texts are often prefixes of each other, and contain the bytes of the delimiter.
  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(4); i > 0; i--) {
      text.append("\0\1a".charAt(random.nextInt(3)));
    }
    return text.toString();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void firstPartOfVariableLengthMatchesASortedMap(long seed) throws Exception {
    try (var state =
        seed == 1 ? Scripts.open(directory) : RocksStateMachine.inMemory(Scripts.APPLICATION)) {
      compare(state, KeyCodec.utf8(), PairRangeTest::text, new Random(seed));
    }
  }

  /// The encodings of these numbers end in, or consist of, the highest and the lowest byte.
  @Test
  void firstPartOfFixedLengthMatchesASortedMap() throws Exception {
    List<Long> numbers = List.of(Long.MIN_VALUE, -1L, 0L, 255L, 256L, Long.MAX_VALUE);
    compare(
        RocksStateMachine.inMemory(Scripts.APPLICATION),
        KeyCodec.int64(),
        random -> numbers.get(random.nextInt(numbers.size())),
        new Random(1));
  }

  private static <A extends Comparable<A>> void compare(
      RocksStateMachine<Script, Boolean> state,
      KeyCodec<A> firstCodec,
      Function<Random, A> firsts,
      Random random)
      throws Exception {
    Table<Key<A>, Long> table = Table.of("rows", pairOf(firstCodec), Codec.int64());
    NavigableMap<Key<A>, Long> expected =
        new TreeMap<>(Comparator.<Key<A>, A>comparing(Key::first).thenComparing(Key::second));
    int stepsWithHeldWrites = 0;
    long stored = 0;
    state.holdWritesAfter(stored);
    for (long index = 1; index <= 400; index++) {
      Key<A> key = new Key<>(firsts.apply(random), text(random));
      // A cursor of another first part must narrow the range, and never widen it.
      Key<A> cursor =
          new Key<>(random.nextInt(4) == 0 ? firsts.apply(random) : key.first(), text(random));
      Function<RocksView, Boolean> check =
          view -> {
            var range = table.range().withFirst(key.first());
            assertRows(view, range, expected, key.first());
            assertRows(view, range.after(cursor), expected.tailMap(cursor, false), key.first());
            assertRows(view, range.through(cursor), expected.headMap(cursor, true), key.first());
            assertRows(
                view,
                table.range().reversed().before(cursor).withFirst(key.first()),
                expected.headMap(cursor, false).descendingMap(),
                key.first());
            return true;
          };
      Scripts.applyAt(
          state,
          index,
          tx -> {
            if (random.nextInt(4) == 0) {
              tx.delete(table, key);
              expected.remove(key);
            } else {
              tx.put(table, key, tx.index());
              expected.put(key, tx.index());
            }
            assertThat(check.apply(tx)).isTrue();
          });
      stored = random.nextInt(20) == 0 ? random.nextLong(stored, index + 1) : stored;
      stepsWithHeldWrites += state.holdWritesAfter(stored).orElseThrow() > 0 ? 1 : 0;
      assertThat(state.inspect(check)).isTrue();
    }
    assertThat(stored).isPositive();
    assertThat(stepsWithHeldWrites).isGreaterThan(300);
  }

  private static <A> void assertRows(
      RocksView view, Table.Range<Key<A>, Long> range, Map<Key<A>, Long> sorted, A first) {
    assertThat(view.scan(range).toList())
        .isEqualTo(
            sorted.entrySet().stream().filter(row -> row.getKey().first().equals(first)).toList());
  }

  @Test
  void mappedPairKeepsItsFirstPart() {
    var mapped =
        pairOf(KeyCodec.int64()).map(Key::first, (Long number) -> new Key<>(number, "any"));
    var span = Table.of("rows", mapped, Codec.int64()).range().withFirst(7L).span;
    var plain = Table.of("rows", pairOf(KeyCodec.int64()), Codec.int64());

    assertThat(span.contains(plain.encodeKey(new Key<>(7L, "")))).isTrue();
    assertThat(span.contains(plain.encodeKey(new Key<>(8L, "")))).isFalse();
  }

  @Test
  void refusesAnotherTypeAndAKeyOfOnePart() {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> Table.of("rows", pairOf(KeyCodec.int64()), Codec.int64()).range().withFirst(7))
        .withMessageContainingAll("table 'rows'", "java.lang.Integer", "pair(int64, utf8)");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Table.of("rows", KeyCodec.utf8(), Codec.int64()).range().withFirst("a"))
        .withMessageContainingAll("table 'rows'", "withPrefix");
  }
}
