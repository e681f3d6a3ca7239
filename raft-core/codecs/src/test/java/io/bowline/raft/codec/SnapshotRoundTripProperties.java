package io.bowline.raft.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ListValue;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.bowline.raft.StateSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.constraints.IntRange;

/// A snapshot restores the same contents in the same order, or writing it fails.
class SnapshotRoundTripProperties {
  record Numbers(long whole, double real, float single, BigInteger big, BigDecimal decimal) {}

  record Ordered(
      Map<String, Numbers> map,
      Map<Long, String> byNumber,
      Set<String> set,
      Deque<String> queue,
      TreeSet<String> sorted,
      TreeMap<String, List<Numbers>> nested) {}

  record Hashed(HashMap<String, String> map, HashSet<String> set, Set<String> immutable) {}

  private static final JacksonCodec<Ordered> ORDERED = JacksonCodec.of(Ordered.class);
  private static final JacksonCodec<Hashed> HASHED = JacksonCodec.of(Hashed.class);
  private static final JacksonCodec<Map<String, Object>> UNTYPED =
      JacksonCodec.of(new TypeReference<>() {}, new ObjectMapper());

  @Property(tries = 100)
  void typedStateRestoresInOrder(
      @ForAll("texts") List<String> texts, @ForAll("numbers") Numbers numbers) throws Exception {
    Ordered state =
        new Ordered(
            new LinkedHashMap<>(),
            new LinkedHashMap<>(),
            new LinkedHashSet<>(texts),
            new ArrayDeque<>(texts),
            new TreeSet<>(texts),
            new TreeMap<>());
    for (String text : texts) {
      state.map().put(text, numbers);
      state.byNumber().put(numbers.whole() ^ text.hashCode(), text);
      state.nested().put(text, List.of(numbers));
    }

    // Unlike equals, the text shows the order.
    assertThat(ORDERED.read(write(ORDERED.snapshotOf(state)))).hasToString(state.toString());
  }

  @Property(tries = 100)
  void hashedStateRestoresWhateverTheTableSize(@ForAll("texts") List<String> texts)
      throws Exception {
    Hashed state = new Hashed(new HashMap<>(4096), new HashSet<>(4096), Set.copyOf(texts));
    texts.forEach(text -> state.map().put(text, text));
    state.set().addAll(texts);

    assertThat(HASHED.read(write(HASHED.snapshotOf(state)))).isEqualTo(state);
  }

  @Property(tries = 200)
  void untypedValueRestoresOrIsRefused(@ForAll("untyped") Object value) throws Exception {
    Map<String, Object> state = Map.of("value", value);
    ByteArrayOutputStream out = new ByteArrayOutputStream();

    Throwable failure = catchThrowable(() -> UNTYPED.snapshotOf(state).writeTo(out));

    boolean restores = UNTYPED.read(new ByteArrayInputStream(out.toByteArray())).equals(state);
    assertThat(failure == null).as("accepted (%s)", failure).isEqualTo(restores);
  }

  @Property(tries = 100)
  void protobufRestoresInOrderOrIsRefused(
      @ForAll("texts") List<String> keys, @ForAll @IntRange(max = 80) int lists) throws Exception {
    Value value = Value.newBuilder().setBoolValue(true).build();
    for (int i = 0; i < lists; i++) {
      value = Value.newBuilder().setListValue(ListValue.newBuilder().addValues(value)).build();
    }
    Struct.Builder builder = Struct.newBuilder();
    for (String key : keys) {
      builder.putFields(key, value);
    }
    Struct state = builder.build();
    ProtobufCodec<Struct> codec = ProtobufCodec.of(Struct.parser());

    if (keys.stream().allMatch(StandardCharsets.UTF_8.newEncoder()::canEncode)) {
      assertThat(codec.read(write(codec.snapshotOf(state))).getFieldsMap())
          .containsExactlyEntriesOf(state.getFieldsMap());
    } else {
      assertThat(catchThrowable(() -> write(codec.snapshotOf(state))))
          .isInstanceOf(IOException.class);
    }
  }

  /// Lists of any Java strings, including control characters and unpaired surrogates.
  @Provide
  Arbitrary<List<String>> texts() {
    Arbitrary<Integer> units =
        Arbitraries.frequencyOf(
            Tuple.of(20, Arbitraries.integers().between(0, 0x7f)),
            Tuple.of(10, Arbitraries.integers().between(0, 0x10ffff)),
            Tuple.of(1, Arbitraries.integers().between(0xd800, 0xdfff)));
    return units
        .array(int[].class)
        .ofMaxSize(6)
        .map(codePoints -> new String(codePoints, 0, codePoints.length))
        .list()
        .ofMaxSize(12);
  }

  @Provide
  Arbitrary<Numbers> numbers() {
    Arbitrary<BigInteger> big =
        Combinators.combine(Arbitraries.bigIntegers(), Arbitraries.of(0, 64, 4000))
            .as(BigInteger::shiftLeft);
    return Combinators.combine(
            Arbitraries.longs(),
            Arbitraries.longs().map(Double::longBitsToDouble),
            Arbitraries.integers().map(Float::intBitsToFloat),
            big,
            Combinators.combine(big, Arbitraries.integers().between(-2000, 2000))
                .as((digits, scale) -> new BigDecimal(digits, scale)))
        .as(Numbers::new);
  }

  @Provide
  Arbitrary<Object> untyped() {
    return Combinators.combine(numbers(), texts())
        .flatAs((numbers, texts) ->
            Arbitraries.<Object>of(
                numbers.whole(),
                (int) numbers.whole(),
                (short) numbers.whole(),
                numbers.real(),
                numbers.single(),
                numbers.big(),
                numbers.decimal(),
                numbers,
                texts.toString(),
                new ArrayList<>(texts),
                new TreeSet<>(texts),
                Map.of(numbers.whole(), texts)));
  }

  static InputStream write(StateSnapshot snapshot) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    snapshot.writeTo(out);
    return new ByteArrayInputStream(out.toByteArray());
  }
}
