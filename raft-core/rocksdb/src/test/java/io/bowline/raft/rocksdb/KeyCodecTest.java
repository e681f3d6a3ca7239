package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class KeyCodecTest {
  private record Name(String family, String given) {}

  private record Event(long time, Name name) {}

  private static final KeyCodec<Name> NAMES =
      KeyCodec.pair(Name::new, Name::family, KeyCodec.utf8(), Name::given, KeyCodec.utf8());

  private static final KeyCodec<LocalDate> DATES =
      KeyCodec.int64().map(LocalDate::ofEpochDay, LocalDate::toEpochDay);
  private static final KeyCodec<DayOfWeek> DAYS =
      KeyCodec.utf8().map(DayOfWeek::valueOf, DayOfWeek::name);

  private static <K> void assertAscending(KeyCodec<K> codec, List<K> keys) {
    List<byte[]> encoded = keys.stream().map(codec::encode).toList();

    assertThat(encoded).isSortedAccordingTo(Arrays::compareUnsigned).doesNotHaveDuplicates();
    assertThat(encoded.stream().map(bytes -> codec.decode(ByteBuffer.wrap(bytes))).toList())
        .isEqualTo(keys);
  }

  @Test
  void longsSortNumerically() {
    assertAscending(
        KeyCodec.int64(), List.of(Long.MIN_VALUE, -256L, -1L, 0L, 255L, 256L, Long.MAX_VALUE));
  }

  @Test
  void pairsSortByTheirFirstPartWhateverItContains() {
    List<String> parts = List.of("", "\0", "\0\0", "\0\1", "\1", "a", "a\0", "a\0b", "ab", "é");
    List<Name> names =
        parts.stream().flatMap(a -> parts.stream().map(b -> new Name(a, b))).toList();
    List<Long> times = List.of(-1L, 0L, 1L);

    assertAscending(NAMES, names);
    assertAscending(
        KeyCodec.pair(Event::new, Event::time, KeyCodec.int64(), Event::name, NAMES),
        times.stream().flatMap(time -> names.stream().map(name -> new Event(time, name))).toList());
    assertAscending(
        KeyCodec.pair(
            (Name name, Long time) -> new Event(time, name),
            Event::name,
            NAMES,
            Event::time,
            KeyCodec.int64()),
        names.stream().flatMap(name -> times.stream().map(time -> new Event(time, name))).toList());
  }

  @Test
  void mappedKeysSortLikeTheirStoredForm() {
    record OrderId(UUID value) {}

    assertAscending(
        DATES, List.of(LocalDate.MIN, LocalDate.EPOCH, LocalDate.of(2024, 2, 29), LocalDate.MAX));
    assertAscending(DAYS, List.of(DayOfWeek.FRIDAY, DayOfWeek.MONDAY, DayOfWeek.SUNDAY));
    assertAscending(
        KeyCodec.uuid().map(OrderId::new, OrderId::value),
        List.of(new OrderId(new UUID(0, 1)), new OrderId(new UUID(-1, 0))));
  }

  @Test
  void mappedKeysKeepTheShapeAndBytesOfTheirBaseInAPair() {
    KeyCodec<Map.Entry<Long, String>> plain = entries(KeyCodec.int64(), KeyCodec.utf8());
    KeyCodec<Map.Entry<LocalDate, DayOfWeek>> mapped = entries(DATES, DAYS);

    assertThat(mapped.shape).isEqualTo(plain.shape);
    assertThat(mapped.encode(Map.entry(LocalDate.ofEpochDay(4), DayOfWeek.MONDAY)))
        .isEqualTo(plain.encode(Map.entry(4L, "MONDAY")));
    assertAscending(
        entries(DAYS, DATES),
        List.of(
            Map.entry(DayOfWeek.FRIDAY, LocalDate.MAX),
            Map.entry(DayOfWeek.MONDAY, LocalDate.MIN)));
  }

  private static <A, B> KeyCodec<Map.Entry<A, B>> entries(KeyCodec<A> first, KeyCodec<B> second) {
    return KeyCodec.pair(Map::entry, Map.Entry::getKey, first, Map.Entry::getValue, second);
  }

  @Test
  void intsSortNumerically() {
    assertAscending(KeyCodec.int32(), List.of(Integer.MIN_VALUE, -1, 0, 256, Integer.MAX_VALUE));
  }

  @Test
  void uuidsSortLikeTheirText() {
    assertAscending(
        KeyCodec.uuid(), List.of(new UUID(0, 1), new UUID(0, -1), new UUID(1, 0), new UUID(-1, 0)));
  }

  @Test
  void instantsSortChronologically() {
    Instant zero = Instant.EPOCH;
    assertAscending(
        KeyCodec.instant(),
        List.of(
            Instant.MIN,
            zero.minusNanos(1),
            zero,
            zero.plusNanos(1),
            zero.plusSeconds(1),
            Instant.MAX));
  }

  @Test
  void fixedLengthKeysKeepTheirStoredFormInAPair() {
    assertStoredTwiceAs(KeyCodec.int32(), 5, "80000005");
    assertStoredTwiceAs(KeyCodec.uuid(), new UUID(1, -2), "0000000000000001fffffffffffffffe");
    assertStoredTwiceAs(
        KeyCodec.instant(), Instant.ofEpochSecond(3, 4), "800000000000000300000004");
  }

  private static <K> void assertStoredTwiceAs(KeyCodec<K> codec, K key, String hex) {
    KeyCodec<Map.Entry<K, K>> pairs =
        KeyCodec.pair(Map::entry, Map.Entry::getKey, codec, Map.Entry::getValue, codec);
    byte[] stored = HexFormat.of().parseHex(hex + hex);

    assertThat(pairs.encode(Map.entry(key, key))).isEqualTo(stored);
    assertThat(pairs.decode(ByteBuffer.wrap(stored))).isEqualTo(Map.entry(key, key));
  }
}
