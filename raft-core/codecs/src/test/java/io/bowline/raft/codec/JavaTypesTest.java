package io.bowline.raft.codec;

import static io.bowline.raft.codec.JsonTypeCheckerTest.problems;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.bowline.raft.model.Codec;
import io.bowline.raft.validation.LossyWrites;
import io.bowline.raft.validation.NewRequests;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.DayOfWeek;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.Currency;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Pins the bytes of the types that only a checked codec stores. Never edit the JSON.
class JavaTypesTest {
  sealed interface Shape {}

  record Circle(int radius) implements Shape {}

  @JsonTypeName("dot")
  record Point() implements Shape {}

  record Drawing(Shape first, List<Shape> rest, Circle exact) {}

  @Test
  void sealedTypeIsStoredWithTheNameOfItsSubtype() {
    Circle circle = new Circle(1);

    assertStored(
        new Drawing(circle, List.of(new Point()), circle),
        "{'exact':{'radius':1},'first':{'@type':'Circle','radius':1},'rest':[{'@type':'dot'}]}");
    assertStored(circle, "{'radius':1}");
  }

  static final class RadiusWriter extends JsonSerializer<Shape> {
    @Override
    public void serialize(Shape shape, JsonGenerator out, SerializerProvider unused)
        throws IOException {
      out.writeNumber(((Circle) shape).radius());
    }
  }

  static final class RadiusReader extends JsonDeserializer<Shape> {
    @Override
    public Shape deserialize(JsonParser in, DeserializationContext unused) throws IOException {
      return new Circle(in.getIntValue());
    }
  }

  record Custom(
      @JsonDeserialize(as = Circle.class) Shape a,
      @JsonDeserialize(contentAs = Circle.class) Map<String, Shape> b,
      @JsonSerialize(using = RadiusWriter.class) @JsonDeserialize(using = RadiusReader.class)
          Shape c,
      @JsonSerialize(contentUsing = RadiusWriter.class)
          @JsonDeserialize(contentUsing = RadiusReader.class)
          List<Shape> d) {}

  record Nested(@JsonDeserialize(using = RadiusReader.class) List<List<Shape>> shapes) {}

  @Test
  void sealedTypeWithItsOwnFormatKeepsItsReleasedBytes() {
    Circle circle = new Circle(1);
    Custom custom = new Custom(circle, Map.of("k", circle), circle, List.of(circle));
    String json = "{'a':{'radius':1},'b':{'k':{'radius':1}},'c':1,'d':[1]}";

    assertStored(custom, json);
    assertThat(text(JacksonCodec.stableUnchecked(Custom.class), custom)).isEqualTo(json);
    assertThat(problems(() -> JacksonCodec.stable(Nested.class)))
        .singleElement()
        .asString()
        .contains("would gain a type ID");
  }

  record Note(Optional<String> text, Optional<Shape> icon, List<Optional<Long>> marks) {}

  @Test
  void emptyOptionalComponentIsOmittedAndANullOneFails() {
    assertStored(
        new Note(Optional.empty(), Optional.empty(), List.of(Optional.empty())),
        "{'marks':[null]}");
    assertStored(
        new Note(Optional.of(""), Optional.of(new Point()), null),
        "{'icon':{'@type':'dot'},'text':''}");
    assertThatThrownBy(
            () -> JacksonCodec.stable(Note.class).encode(new Note(null, Optional.empty(), null)))
        .hasMessage("Note.text is null. Use Optional.empty()");
  }

  record Totals(Map<Currency, Long> sums, Map<ZoneId, Long> visits) {}

  private static final Totals TOTALS =
      new Totals(
          Map.of(Currency.getInstance("USD"), 1L, Currency.getInstance("EUR"), 2L),
          Map.of(ZoneOffset.UTC, 1L, ZoneId.of("Europe/Oslo"), 2L));

  @Test
  void keysThatAreNotComparableAreSortedByTheirText() {
    assertStored(TOTALS, "{'sums':{'EUR':2,'USD':1},'visits':{'Europe/Oslo':2,'Z':1}}");
  }

  static class Plan {
    public String coupon = "WELCOME";
    public String owner;
  }

  @Test
  void nullIsWrittenOnlyOverAnInitialValue() {
    Plan plan = new Plan();
    plan.coupon = null;

    assertStored(plan, "{'coupon':null}");
    assertThat(text(JacksonCodec.of(Plan.class).omittingNulls(), plan))
        .isEqualTo("{'coupon':null}");
    assertThatThrownBy(() -> JacksonCodec.stable(Plan.class).encode(new Plan() {}))
        .hasMessageContaining("is a subclass of " + Plan.class.getName());
  }

  record Plans(@JsonDeserialize(as = TreeMap.class) Map<String, Plan> byName) {}

  @Test
  void subclassThatPreview16StoredIsStillWrittenByACommand() {
    Codec<Plans> codec = JacksonCodec.stable(Plans.class);
    Plans plans = new Plans(Map.of("k", new Plan() {}));

    assertThat(LossyWrites.tolerating().call(() -> text(codec, plans)))
        .isEqualTo("{'byName':{'k':{'coupon':'WELCOME'}}}");
    assertThatThrownBy(() -> codec.encode(plans)).hasMessageContaining("is a subclass of");
  }

  @Test
  void uncheckedCodecKeepsItsReleasedBytesAndFailures() {
    Plan plan = new Plan() {};
    plan.coupon = null;

    assertThat(text(JacksonCodec.stableUnchecked(Plan.class), plan)).isEqualTo("{}");
    assertThat(
            text(
                JacksonCodec.stableUnchecked(Drawing.class),
                new Drawing(new Circle(1), null, null)))
        .isEqualTo("{'first':{'radius':1}}");
    assertThatThrownBy(() -> JacksonCodec.stableUnchecked(Totals.class).encode(TOTALS))
        .isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(() ->
            JacksonCodec.ofUnchecked(Note.class).encode(new Note(Optional.empty(), null, null)))
        .isInstanceOf(UncheckedIOException.class);
  }

  record Bids(SortedMap<Long, String> sorted, Map<Long, String> any) {}

  @Test
  void comparatorFailsOnlyWhereTheDeclaredTypeIsSorted() {
    TreeMap<Long, String> reversed = new TreeMap<>(Comparator.reverseOrder());
    reversed.putAll(Map.of(99L, "ada", 101L, "zoe"));
    Codec<Bids> codec = JacksonCodec.stable(Bids.class);

    assertThatThrownBy(() -> codec.encode(new Bids(reversed, null)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Bids.sorted would lose its comparator");
    assertThat(text(codec, new Bids(new TreeMap<>(Comparator.naturalOrder()), reversed)))
        .isEqualTo("{'any':{'101':'zoe','99':'ada'},'sorted':{}}");
  }

  record Shift(DayOfWeek day) {}

  record Roster(Set<Shift> shifts, Set<String> names) {}

  @Test
  void ofRefusesOnlyTheSetsThatEachJvmDecodesInItsOwnOrder() {
    JacksonCodec<Roster> plain = JacksonCodec.of(Roster.class);

    assertThat(problems(plain::checkType))
        .singleElement()
        .asString()
        .contains("Roster.shifts", "own order");
    assertThat(problems(plain.withStableDecoding().omittingNulls()::checkType)).isEmpty();
    assertThat(problems(JacksonCodec.stable(Roster.class)::checkType)).isEmpty();
  }

  record Pay(long cents) {}

  @Test
  void fractionForALongIsRefusedOnlyInANewRequestOfACheckedCodec() {
    String json = "{\"cents\":12.99}";
    Codec<Pay> codec = JacksonCodec.stable(Pay.class);

    assertThatThrownBy(() -> NewRequests.decode(codec, UTF_8.encode(json)))
        .hasMessageContaining("12.99");
    assertThat(codec.decode(UTF_8.encode(json))).isEqualTo(new Pay(12));
    assertThat(NewRequests.decode(JacksonCodec.stableUnchecked(Pay.class), UTF_8.encode(json)))
        .isEqualTo(new Pay(12));
  }

  record Tags(Set<Map<String, Long>> counts) {}

  @Test
  void keyWithHalfASurrogatePairIsStoredInASortedSet() {
    assertStored(
        new Tags(Set.of(Map.of("a\uD83D", 1L), Map.of("\\uD83D", 2L))),
        "{'counts':[{'\\\\uD83D':2},{'a\\uD83D':1}]}");
  }

  @SuppressWarnings("unchecked")
  private static <T> void assertStored(T value, String json) {
    Codec<T> codec = JacksonCodec.stable((Class<T>) value.getClass());
    codec.checkType();

    assertThat(text(codec, value)).isEqualTo(json);
    assertThat(codec.decode(UTF_8.encode(json.replace('\'', '"'))))
        .usingRecursiveComparison()
        .isEqualTo(value);
  }

  private static <T> String text(Codec<T> codec, T value) {
    return new String(codec.encode(value), UTF_8).replace('"', '\'');
  }
}
