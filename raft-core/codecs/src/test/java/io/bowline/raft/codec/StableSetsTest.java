package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.DayOfWeek.FRIDAY;
import static java.time.DayOfWeek.MONDAY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.time.DayOfWeek;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Pins the bytes of sets, which databases hold. Never edit the JSON.
class StableSetsTest {
  private static final Set<String> WORDS = Set.of("one", "two", "three", "four", "five", "six");
  private static final String SORTED_WORDS = "['five','four','one','six','three','two']";

  record Item(int n) {}

  record Annotated(
      @JsonSerialize(contentUsing = ToStringSerializer.class) Collection<Integer> asText,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Set<String> empty,
      @JsonFormat(with = JsonFormat.Feature.WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED) Set<Long> single,
      @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
          @JsonSubTypes(@JsonSubTypes.Type(value = Item.class, name = "item"))
          Set<Item> typed,
      @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object wrapped) {}

  record StaticallyTyped(
      @JsonSerialize(typing = JsonSerialize.Typing.STATIC) @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
          Set<Item> items) {}

  @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
  static final class Person {
    public Set<Person> friends = Set.of();
  }

  static final class Team {
    public Set<Team> partners = Set.of();
  }

  @Test
  void immutableSetsAreSortedByTheirElementsText() {
    assertThat(json(WORDS)).isEqualTo(SORTED_WORDS);
    assertThat(json(Set.of(2, 1))).isEqualTo(json(Set.of(1, 2))).isEqualTo("[1,2]");
    assertThat(json(Set.of(9, 10, -1, true, Double.parseDouble("2e23"), "é,]🎁", new Item(1))))
        .isEqualTo("['é,]\\uD83C\\uDF81',-1,10,2.0E23,9,true,{'n':1}]");
    assertThat(json(Map.of("k", Set.of(WORDS, Set.of()))))
        .isEqualTo("{'k':[" + SORTED_WORDS + ",[]]}");
  }

  @Test
  void decodedSetEncodesToTheSameBytes() {
    JacksonCodec<Set<String>> codec = JacksonCodec.stable(new TypeReference<>() {});
    String sorted = SORTED_WORDS.replace('\'', '"');

    assertThat(codec.encode(WORDS)).asString(UTF_8).isEqualTo(sorted);
    assertThat(codec.encode(codec.decode(UTF_8.encode(sorted)))).asString(UTF_8).isEqualTo(sorted);
  }

  @Test
  void hashSetOfEnumsIsSorted() {
    Set<DayOfWeek> days = new HashSet<>(EnumSet.allOf(DayOfWeek.class));
    days.add(null);

    assertThat(json(days))
        .isEqualTo("[null,'FRIDAY','MONDAY','SATURDAY','SUNDAY','THURSDAY','TUESDAY','WEDNESDAY']");
  }

  record Shift(DayOfWeek day, int hour) {}

  record Week(List<Shift> shifts) {}

  record Numbered(DayOfWeek day, int number) {
    @Override
    public final int hashCode() {
      return number;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Numbered it && it.number == number;
    }
  }

  @Test
  void hashSetOfRecordsThatHashAnEnumIsSorted() {
    List<Shift> shifts = IntStream.range(0, 40).mapToObj(hour -> new Shift(MONDAY, hour)).toList();
    List<Week> weeks = shifts.stream().map(shift -> new Week(List.of(shift))).toList();

    assertThat(json(new HashSet<>(shifts))).isEqualTo(json(Set.copyOf(shifts)));
    assertThat(json(new HashSet<>(weeks))).isEqualTo(json(Set.copyOf(weeks)));
  }

  @Test
  void hashSetOfRecordsThatEveryJvmHashesAlikeKeepsItsReleasedBytes() {
    assertThat(json(new HashSet<>(List.of(new Shift(null, 10), new Shift(null, 9)))))
        .isEqualTo("[{'hour':9},{'hour':10}]");
    assertThat(json(new HashSet<>(List.of(new Numbered(FRIDAY, 2), new Numbered(MONDAY, 1)))))
        .isEqualTo("[{'day':'MONDAY','number':1},{'day':'FRIDAY','number':2}]");
  }

  @Test
  void otherCollectionsKeepTheirReleasedBytes() {
    List<DayOfWeek> days = List.of(MONDAY, FRIDAY);

    assertThat(List.of(days, new LinkedHashSet<>(days), EnumSet.copyOf(days), new TreeSet<>(days)))
        .allSatisfy(ordered -> assertThat(json(ordered)).isEqualTo("['MONDAY','FRIDAY']"));
    assertThat(json(new HashSet<>(List.of("a", "p")))).isEqualTo("['p','a']");
    assertThat(json(new StaticallyTyped(Set.of(new Item(1)))))
        .isEqualTo("{'items':[{'@type':'StableSetsTest$Item','n':1}]}");
  }

  @Test
  void annotationsStillApply() {
    Set<Item> items = Set.of(new Item(2), new Item(1));
    Set<DayOfWeek> days = new HashSet<>(List.of(MONDAY, FRIDAY));

    assertThat(json(new Annotated(Set.of(2, 1), Set.of(), Set.of(7L), items, days)))
        .isEqualTo(
            "{'asText':['1','2'],'single':7,'typed':[{'@type':'item','n':1},{'@type':'item','n':2}],"
                + "'wrapped':['java.util.HashSet',['FRIDAY','MONDAY']]}");
  }

  @Test
  void largeAndDeepElementsAreWrittenWhole() {
    String text = "é".repeat(100_000);
    BigInteger number = BigInteger.TEN.pow(2_000);
    Set<Object> deep = Set.of();
    for (int i = 0; i < 60; i++) {
      deep = Set.of(deep, 0);
    }

    assertThat(json(Set.of(number, text))).isEqualTo("['" + text + "'," + number + "]");
    assertThat(json(deep)).isEqualTo("[0,".repeat(60) + "[]" + "]".repeat(60));
  }

  @Test
  void nestingLimitCountsTheLevelsAroundASortedSet() {
    Object deepest = 1;
    for (int i = 0; i < 1_000; i++) {
      deepest = i % 100 == 50 ? Set.of(deepest, 0) : List.of(0, deepest);
    }
    Object tooDeep = List.of(deepest);

    assertThat(json(deepest)).isEqualTo("[0,".repeat(1_000) + "1" + "]".repeat(1_000));
    assertThatThrownBy(() -> json(tooDeep))
        .hasRootCauseInstanceOf(StreamConstraintsException.class);
  }

  /// A stack overflow would halt even a service that rejects exceptions.
  @Test
  void cycleThroughASortedSetFailsAtTheNestingLimit() {
    Team team = new Team();
    team.partners = Set.of(team, new Team());

    assertThatThrownBy(() -> json(team)).hasRootCauseInstanceOf(StreamConstraintsException.class);
  }

  @Test
  void referenceNeverPrecedesItsObject() {
    Person first = new Person();
    Person second = new Person();
    first.friends = Set.of(second);
    second.friends = Set.of(first);

    assertThat(json(Set.of(first, second)))
        .isEqualTo("[{'@id':1,'friends':[{'@id':2,'friends':[1]}]},2]");
  }

  @Test
  void snapshotKeepsTheIterationOrder() throws Exception {
    JacksonCodec<Set<String>> codec = JacksonCodec.stable(new TypeReference<>() {});
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    codec.snapshotOf(WORDS).writeTo(out);

    assertThat(codec.read(new ByteArrayInputStream(out.toByteArray())))
        .containsExactlyElementsOf(WORDS);
  }

  private static String json(Object value) {
    return new String(JacksonCodec.stableUnchecked(Object.class).encode(value), UTF_8)
        .replace('"', '\'');
  }
}
