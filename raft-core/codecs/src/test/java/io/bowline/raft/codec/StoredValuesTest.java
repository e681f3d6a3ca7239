package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ListValue;
import com.google.protobuf.Value;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests that a service can read back the table values and replies that it wrote.
class StoredValuesTest {
  record Stock(Map<String, Long> counts, BigDecimal worth, Set<String> tags) {}

  record Shelf(List<String> books) {
    public boolean isEmpty() {
      return books.isEmpty();
    }
  }

  static Stream<Stock> stocksThatRequestsMayNotHold() {
    Stream<Stock> colliding =
        Stream.of(new Stock(CodecsTest.collidingKeys(), BigDecimal.ONE, Set.of("a")));
    return Stream.concat(
        colliding.filter(_ -> CodecsTest.keysCollide()),
        Stream.of(
            new Stock(Map.of("half \uD83D", 1L), BigDecimal.ONE, Set.of("a")),
            new Stock(Map.of(), new BigDecimal("1.01").pow(600), Set.of("a"))));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("stocksThatRequestsMayNotHold")
  void tablesAndRepliesReadJsonThatRequestsRefuse(Stock stock) {
    JacksonCodec<Stock> plain = JacksonCodec.of(Stock.class);
    CommandType<Stock, Stock> command = CommandType.of("count", plain, plain);

    assertThat(copy(plain.forStorage(), stock)).isEqualTo(stock);
    assertThat(plain.forStorage().encode(stock)).isEqualTo(plain.encode(stock));
    assertThat(copy(command.replies(), stock)).isEqualTo(stock);
    assertThat(copy(QueryType.of("count", plain, plain).replies(), stock)).isEqualTo(stock);
    assertThatThrownBy(() -> copy(command.requests(), stock))
        .isInstanceOf(UncheckedIOException.class);
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("stocksThatRequestsMayNotHold")
  void storedSetKeepsTheClassOfItsCodec(Stock stock) {
    JacksonCodec<Stock> plain = JacksonCodec.of(Stock.class);

    assertThat(copy(plain.forStorage(), stock).tags()).isExactlyInstanceOf(HashSet.class);
    assertThat(copy(plain.withStableDecoding().omittingNulls().forStorage(), stock).tags())
        .isExactlyInstanceOf(LinkedHashSet.class);
  }

  @Test
  void storedRecordMayHaveAComputedPropertyButNoUnknownOne() {
    Codec<Shelf> shelves = JacksonCodec.of(Shelf.class).forStorage();
    Shelf shelf = new Shelf(List.of());

    assertThat(shelves.encode(shelf)).asString(UTF_8).isEqualTo("{\"books\":[],\"empty\":true}");
    assertThat(copy(shelves, shelf)).isEqualTo(shelf);
    assertThatThrownBy(() -> shelves.decode(UTF_8.encode("{\"books\":[],\"width\":1}")))
        .hasMessageContaining("Unrecognized field \"width\"");
  }

  @Test
  void storedJsonIsFreeOfTheReadLimitsOfACustomMapper() {
    StreamReadConstraints limits =
        StreamReadConstraints.builder()
            .maxNestingDepth(1)
            .maxStringLength(5)
            .maxTokenCount(2)
            .maxDocumentLength(10)
            .build();
    var mapper = new ObjectMapper(JsonFactory.builder().streamReadConstraints(limits).build());
    Codec<List<List<String>>> lists = JacksonCodec.of(new TypeReference<>() {}, mapper);
    List<List<String>> value = List.of(List.of("x".repeat(20_000)));

    assertThat(copy(lists.forStorage(), value)).isEqualTo(value);
  }

  @Test
  void storedProtobufMayBeNestedMoreDeeplyThanARequest() {
    Value value = Value.getDefaultInstance();
    for (int lists = 0; lists < 60; lists++) {
      value = Value.newBuilder().setListValue(ListValue.newBuilder().addValues(value)).build();
    }
    Value deep = value;
    Codec<Value> codec = ProtobufCodec.of(Value.parser());

    assertThat(copy(codec.forStorage(), deep)).isEqualTo(deep);
    assertThatThrownBy(() -> copy(codec, deep)).hasMessageContaining("levels of nesting");
  }

  private static <T> T copy(Codec<T> codec, T value) {
    return codec.decode(ByteBuffer.wrap(codec.encode(value)).asReadOnlyBuffer());
  }
}
