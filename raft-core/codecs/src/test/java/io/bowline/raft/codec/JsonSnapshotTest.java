package io.bowline.raft.codec;

import static io.bowline.raft.codec.SnapshotRoundTripProperties.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.bowline.raft.TimerMap;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests which states [JacksonCodec] restores, and which snapshots fail.
class JsonSnapshotTest {
  record Stock(long unitCount, boolean isListed, @JsonProperty("n") String name) {
    public boolean isSoldOut() {
      return unitCount == 0;
    }

    public List<String> getLabels() {
      return List.of(name);
    }

    public String getName() {
      return name;
    }
  }

  record Tags(Set<String> tags) {}

  @JsonTypeInfo(
      use = JsonTypeInfo.Id.NAME,
      include = JsonTypeInfo.As.EXISTING_PROPERTY,
      property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Circle.class, name = "circle"))
  interface Shape {}

  record Circle(int radius) implements Shape {
    public String getKind() {
      return "circle";
    }
  }

  static class Job {
    public byte[] payload = {1};
    public AtomicLong attempts = new AtomicLong();
    @JsonBackReference public Schedule schedule;
    @JsonIgnore public int cached;
    transient int scratch;
    private int hidden;

    int advance() {
      return ++hidden;
    }
  }

  static class Schedule {
    @JsonManagedReference public HashSet<Job> jobs = new HashSet<>();
  }

  @Test
  void recordWritesOnlyItsComponents() throws Exception {
    JacksonCodec<Stock> codec = JacksonCodec.of(Stock.class);

    assertThat(write(codec.snapshotOf(new Stock(0, true, "a"))))
        .asString(UTF_8)
        .doesNotContain("soldOut", "labels");
  }

  @Test
  void snapshotOfAnEarlierReleaseWithComputedPropertiesRestores() throws Exception {
    JacksonCodec<Stock> codec = JacksonCodec.of(Stock.class);
    Stock stock = new Stock(0, true, "a");
    // Earlier releases wrote snapshots as they encoded commands.
    byte[] old = codec.encode(stock);

    assertThat(old).asString(UTF_8).contains("soldOut", "labels");
    assertThat(codec.read(new ByteArrayInputStream(old))).isEqualTo(stock);
  }

  @Test
  void unknownPropertyIsStillRefused() {
    assertThatThrownBy(() -> JacksonCodec.of(Tags.class).read(json("{\"tags\":[],\"more\":1}")))
        .hasMessageContaining("more");
  }

  @Test
  void computedTypeIdIsKept() throws Exception {
    assertThat(roundTrip(JacksonCodec.of(Shape.class), new Circle(2))).isEqualTo(new Circle(2));
  }

  @Test
  void keysWithCollidingHashesRestore() throws Exception {
    Map<String, Long> state = CodecsTest.collidingKeys();

    assertThat(roundTrip(JacksonCodec.of(new TypeReference<Map<String, Long>>() {}), state))
        .isEqualTo(state);
  }

  @Test
  void beansWithoutEqualsRestoreDespiteCyclesAndIgnoredFields() throws Exception {
    Schedule schedule = new Schedule();
    for (int i = 0; i < 20; i++) {
      Job job = new Job();
      job.attempts.set(i);
      job.cached = 1;
      job.scratch = 1;
      job.schedule = schedule;
      schedule.jobs.add(job);
    }

    assertThat(roundTrip(JacksonCodec.of(Schedule.class, new ObjectMapper()), schedule).jobs)
        .extracting(job -> job.attempts.get())
        .hasSize(20)
        .doesNotHaveDuplicates();
  }

  @Test
  void privateFieldWithoutGetterIsRefused() {
    Job job = new Job();
    job.advance();

    assertRefused(new TypeReference<List<Job>>() {}, List.of(new Job(), job), "state[1].hidden ");
  }

  @Test
  void treeMayChangeTheTypeOfANumberButNotItsText() throws Exception {
    ObjectNode state = JsonNodeFactory.instance.objectNode().put("version", 5L);
    state.putArray("prices").add(new BigDecimal("1.5"));

    assertThat(roundTrip(JacksonCodec.of(JsonNode.class, new ObjectMapper()), state))
        .hasToString(state.toString());
    state.put("total", new BigDecimal("0.1000000000000000000001"));
    assertRefused(new TypeReference<JsonNode>() {}, state, "state has a value");
  }

  static final class Sku {
    public String code = "a";
    private int hash;

    @Override
    public boolean equals(Object other) {
      return other instanceof Sku sku && code.equals(sku.code);
    }

    @Override
    public int hashCode() {
      hash = hash == 0 ? code.hashCode() : hash;
      return hash;
    }
  }

  @Test
  void cachedHashCodeIsNotState() throws Exception {
    List<Sku> state = List.copyOf(new HashSet<>(List.of(new Sku())));

    assertThat(
            roundTrip(
                JacksonCodec.of(new TypeReference<List<Sku>>() {}, new ObjectMapper()), state))
        .isEqualTo(state);
  }

  @JsonIgnoreType
  record Connection() {}

  static final class Session {
    public String user = "ada";
    public Connection connection;
    @JsonIgnore int lookups;
  }

  @JsonIncludeProperties("id")
  static final class Lease {
    @JsonProperty("id")
    public int number;

    public long lastSeenNanos;
  }

  @Test
  void ignoredTypesAndExcludedPropertiesAreNotState() throws Exception {
    Session session = new Session();
    session.connection = new Connection();
    session.lookups = 1;
    Lease lease = new Lease();
    lease.number = 7;
    lease.lastSeenNanos = 1;

    assertThat(roundTrip(JacksonCodec.of(Session.class, new ObjectMapper()), session).user)
        .isEqualTo("ada");
    assertThat(roundTrip(JacksonCodec.of(Lease.class, new ObjectMapper()), lease).number)
        .isEqualTo(7);
  }

  static final class Huge {
    public int getSize() {
      return 1;
    }

    @SuppressWarnings("DoNotCallSuggester") // Jackson calls it.
    public void setSize(int size) {
      throw new OutOfMemoryError("no room for a second copy");
    }
  }

  @Test
  void stateThatDoesNotFitTwiceIsWrittenUnverified() throws Exception {
    assertThat(write(JacksonCodec.of(Huge.class).snapshotOf(new Huge())))
        .hasContent("{\"size\":1}");
  }

  @Test
  void subclassOfTheDeclaredTypeIsRefused() {
    assertRefused(new TypeReference<Job>() {}, new Job() {}, "Declare its exact type");
  }

  @Test
  void comparatorIsRefusedEvenIfTheOrderIsEqualSoFar() {
    TreeMap<String, Long> state = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    state.put("a", 1L);

    assertRefused(new TypeReference<TreeMap<String, Long>>() {}, state, "loses its comparator");
  }

  @Test
  void sortedMapThatIsDeclaredAsMapIsRefusedButItsCopyKeepsTheBytes() throws Exception {
    TypeReference<Map<String, Long>> type = new TypeReference<>() {};
    Map<String, Long> state = new TreeMap<>(Comparator.reverseOrder());
    state.putAll(Map.of("a", 1L, "b", 2L));

    assertRefused(type, state, "would not stay so");
    assertRefused(type, new TreeMap<>(), "would not stay so");
    assertThat(write(JacksonCodec.of(type).snapshotOf(new LinkedHashMap<>(state))))
        .hasSameContentAs(write(JacksonCodec.ofUnchecked(type).snapshotOf(state)));
  }

  @Test
  void otherCollectionsThatWouldStopSortingAreRefused() {
    assertRefused(new TypeReference<Tags>() {}, new Tags(new TreeSet<>()), "tags is sorted");
    assertRefused(
        new TypeReference<Map<DayOfWeek, Long>>() {}, new EnumMap<>(DayOfWeek.class), "is sorted");
    assertRefused(
        new TypeReference<Set<DayOfWeek>>() {}, EnumSet.noneOf(DayOfWeek.class), "is sorted");
  }

  @Test
  void mapThatEvictsOrHasAccessOrderIsRefused() {
    Map<Long, Long> evicting =
        new LinkedHashMap<>() {
          @Override
          protected boolean removeEldestEntry(Map.Entry<Long, Long> eldest) {
            return size() > 1;
          }
        };

    for (var state : List.of(evicting, new LinkedHashMap<Long, Long>(16, 0.75f, true))) {
      assertRefused(new TypeReference<Map<Long, Long>>() {}, state, "plain LinkedHashMap copy");
    }
  }

  static final class Account {
    public long cents;
  }

  @Test
  void objectInTwoPlacesIsRefusedOnlyIfAFieldCanChange() throws Exception {
    Account account = new Account();
    Circle circle = new Circle(1);

    assertRefused(
        new TypeReference<List<Account>>() {}, List.of(account, account), "state[1] is mutable");
    assertThat(
            roundTrip(
                JacksonCodec.of(new TypeReference<List<Circle>>() {}), List.of(circle, circle)))
        .hasSize(2);
  }

  record Crowded(Huge huge, TreeMap<String, Long> sorted) {}

  @Test
  void stateThatDoesNotFitTwiceStillHasItsValuesChecked() {
    Crowded state = new Crowded(new Huge(), new TreeMap<>(Comparator.reverseOrder()));

    assertThatThrownBy(() -> write(JacksonCodec.stable(Crowded.class).snapshotOf(state)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("Crowded.sorted would lose its comparator");
  }

  @Test
  void orderedMapThatIsDeclaredAsHashMapIsRefused() {
    HashMap<String, Long> state = new LinkedHashMap<>();
    state.put("b", 1L);
    state.put("a", 1L);

    assertRefused(new TypeReference<HashMap<String, Long>>() {}, state, "state[0].key ");
  }

  @Test
  void recordAsMapKeyIsRefused() {
    assertRefused(
        new TypeReference<Map<Circle, Long>>() {},
        Map.of(new Circle(1), 1L),
        "cannot be read back");
  }

  @Test
  void ownMapperIsUsedButNotChanged() throws Exception {
    ObjectMapper mapper = new ObjectMapper() {};
    mapper.setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    mapper.enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);
    JacksonCodec<Map<String, Stock>> codec = JacksonCodec.of(new TypeReference<>() {}, mapper);
    Map<String, Stock> state = new LinkedHashMap<>();
    state.put("b", new Stock(1, true, "b"));
    state.put("a", new Stock(0, false, "a"));

    assertThat(write(codec.snapshotOf(state))).asString(UTF_8).contains("unit_count");
    assertThat(roundTrip(codec, state)).containsExactlyEntriesOf(state);
    assertThat(mapper.writeValueAsString(state)).startsWith("{\"a\"").contains("sold_out");
    assertThat(mapper.isEnabled(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)).isTrue();
  }

  @Test
  void ownChoiceOfSetIsKept() throws Exception {
    ObjectMapper mapped =
        new ObjectMapper()
            .registerModule(new SimpleModule().addAbstractTypeMapping(Set.class, TreeSet.class));
    ObjectMapper typed =
        new ObjectMapper()
            .activateDefaultTyping(
                BasicPolymorphicTypeValidator.builder().allowIfSubType(Set.class).build());

    for (ObjectMapper mapper : List.of(mapped, typed)) {
      Tags state = new Tags(new TreeSet<>(Set.of("a", "b")));
      assertThat(roundTrip(JacksonCodec.of(Tags.class, mapper), state).tags())
          .isInstanceOf(TreeSet.class);
    }
  }

  @Test
  void mapperThatCannotBeCopiedStillRestoresAndIsVerified() throws Exception {
    JacksonCodec<Tags> codec = JacksonCodec.of(Tags.class, new ObjectMapper(new JsonFactory() {}));
    Tags descending = new Tags(new LinkedHashSet<>(List.of("b", "a")));

    assertThat(codec.read(json("{\"tags\":[\"a\"]}"))).isEqualTo(new Tags(Set.of("a")));
    assertThatThrownBy(() -> write(codec.snapshotOf(descending))).hasMessageContaining("tags[0]");
  }

  private static <T> T roundTrip(JacksonCodec<T> codec, T state) throws Exception {
    return codec.read(write(codec.snapshotOf(state)));
  }

  private static <T> void assertRefused(TypeReference<T> type, T state, String message) {
    assertThatThrownBy(() -> write(JacksonCodec.of(type, new ObjectMapper()).snapshotOf(state)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(message);
  }

  private static InputStream json(String text) {
    return new ByteArrayInputStream(text.getBytes(UTF_8));
  }

  record Leases(TimerMap<Long> expiries) {}

  @Test
  void timerMapRestoresWithItsFiringOrder() throws Exception {
    TimerMap<Long> expiries = new TimerMap<>();
    expiries.put(1L, Long.MAX_VALUE);
    expiries.put(9L, 5L);
    expiries.put(3L, 5L);

    Leases restored = roundTrip(JacksonCodec.of(Leases.class), new Leases(expiries));

    assertThat(restored.expiries().removeDue(5)).containsExactly(9L, 3L);
    assertThat(restored.expiries().nextDeadline()).hasValue(Long.MAX_VALUE);
  }
}
