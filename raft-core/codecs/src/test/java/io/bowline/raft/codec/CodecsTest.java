package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.json.PackageVersion;
import com.fasterxml.jackson.core.type.TypeReference;
import com.google.protobuf.ListValue;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the JSON and protobuf codecs are deterministic and strict.
class CodecsTest {
  record Put(String key) {}

  private final JacksonCodec<Map<String, Long>> maps = JacksonCodec.of(new TypeReference<>() {});

  @Test
  void jsonDoesNotDependOnMapInsertionOrder() {
    Map<String, Long> map = new LinkedHashMap<>();
    map.put("b", 2L);
    map.put("a", 1L);

    assertThat(maps.encode(map)).asString(UTF_8).isEqualTo("{\"a\":1,\"b\":2}");
  }

  @Test
  void jsonSnapshotWithAVeryLongKeyCanBeRestored() throws Exception {
    Map<String, Long> state = Map.of("k".repeat(200_000), 1L);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    maps.snapshotOf(state).writeTo(out);

    assertThat(maps.read(new ByteArrayInputStream(out.toByteArray()))).isEqualTo(state);
  }

  @Test
  void onlyStableDecodingKeepsTheOrderOfASet() {
    JacksonCodec<Set<String>> sets = JacksonCodec.of(new TypeReference<>() {});
    String json = "[\"c\",\"a\",\"b\"]";

    assertThat(sets.withStableDecoding().decode(UTF_8.encode(json))).containsExactly("c", "a", "b");
    assertThat(sets.decode(UTF_8.encode(json))).isExactlyInstanceOf(HashSet.class);
  }

  @Test
  void onlyStableDecodingAcceptsKeysWithCollidingHashes() {
    byte[] command = maps.encode(collidingKeys());

    assertThat(maps.withStableDecoding().encode(collidingKeys())).isEqualTo(command);
    assertThat(maps.withStableDecoding().decode(ByteBuffer.wrap(command)))
        .isEqualTo(collidingKeys());
    if (keysCollide()) {
      assertThatThrownBy(() -> maps.decode(ByteBuffer.wrap(command)))
          .hasMessageContaining("collisions");
    }
  }

  @Test
  void stableDecodingReadsShortAndLongInputAlikeEvenIfItIsNotUtf8() {
    Codec<String> strings = JacksonCodec.of(String.class).withStableDecoding();
    Random random = new Random(1);
    for (int i = 0; i < 500; i++) {
      byte[] padded = ("\"text" + "?".repeat(6) + "\"" + " ".repeat(9_000)).getBytes(UTF_8);
      for (int at = 5; at < 11; at++) {
        padded[at] = (byte) (random.nextInt(4) == 0 ? 'a' : 0x80 + random.nextInt(0x80));
      }

      assertThat(strings.decode(ByteBuffer.wrap(padded, 0, 12)))
          .startsWith("text")
          .isEqualTo(strings.decode(ByteBuffer.wrap(padded)));
    }
  }

  @Test
  void commandsKeepTheirNumberLimitAfterASnapshot() throws Exception {
    JacksonCodec<BigInteger> numbers = JacksonCodec.of(BigInteger.class);
    BigInteger large = BigInteger.TEN.pow(1001);
    numbers.snapshotOf(large).writeTo(new ByteArrayOutputStream());

    for (Codec<BigInteger> codec : List.of(numbers, numbers.withStableDecoding())) {
      assertThatThrownBy(() -> codec.decode(ByteBuffer.wrap(codec.encode(large))))
          .hasMessageContaining("exceeds the maximum");
    }
  }

  /// CI also runs this on the oldest Jackson, whose members must decode what the newest accepts.
  @Test
  void requestWithAnEmojiInAKeyDecodes() {
    JacksonCodec<Map<String, Long>> codec = JacksonCodec.of(new TypeReference<>() {});

    for (String key : List.of("\uD83D\uDC4D", "\\uD83D\\uDC4D")) {
      byte[] json = ("{\"" + key + "\":1}").getBytes(UTF_8);
      assertThat(codec.decode(ByteBuffer.wrap(json))).containsOnlyKeys("\uD83D\uDC4D");
    }
  }

  /// Returns keys that differ only in the order of their four-byte groups after the third. Jackson
  /// gives them the same hash with every seed, if [#keysCollide].
  static Map<String, Long> collidingKeys() {
    List<String> groups = IntStream.range(0, 10).mapToObj("%03d/"::formatted).collect(toList());
    Random random = new Random(1);
    Map<String, Long> map = new LinkedHashMap<>();
    while (map.size() < 3000) {
      Collections.shuffle(groups, random);
      map.put("shelf/aisle/" + String.join("", groups), 1L);
    }
    return map;
  }

  /// In later versions, collisions depend on a random seed. CI also runs the oldest version.
  static boolean keysCollide() {
    return PackageVersion.VERSION.getMinorVersion() < 23;
  }

  @Test
  void protobufSnapshotThatIsNestedTooDeeplyIsRefused() {
    Value value = Value.getDefaultInstance();
    for (int lists = 0; lists < 501; lists++) {
      value = Value.newBuilder().setListValue(ListValue.newBuilder().addValues(value)).build();
    }
    StateSnapshot snapshot = ProtobufCodec.of(Value.parser()).snapshotOf(value);

    assertThatThrownBy(() -> snapshot.writeTo(new ByteArrayOutputStream()))
        .hasMessageContaining("too many levels of nesting");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "{\"key\":\"a\"} {}", "{\"key\":\"a\",\"ttl\":1}"})
  void jsonThatIsNotExactlyOneKnownValueIsRejected(String json) {
    assertThatThrownBy(() -> JacksonCodec.of(Put.class).decode(UTF_8.encode(json)))
        .isInstanceOf(UncheckedIOException.class);
  }

  @Test
  void protobufRoundTripsAndDoesNotDependOnMapInsertionOrder() {
    Codec<Struct> codec = ProtobufCodec.of(Struct.parser());
    Value value = Value.newBuilder().setBoolValue(true).build();
    Struct forward = Struct.newBuilder().putFields("a", value).putFields("b", value).build();
    Struct backward = Struct.newBuilder().putFields("b", value).putFields("a", value).build();

    byte[] bytes = codec.encode(forward);

    assertThat(codec.encode(backward)).isEqualTo(bytes);
    assertThat(codec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer())).isEqualTo(forward);
  }
}
