package io.bowline.raft.codec;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonKey;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.bowline.raft.TimerMap;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.validation.DeferredChecks;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.ByteBuffer;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class JsonTypeCheckerTest {
  record Ticket(
      @JsonProperty(required = true) String seat,
      @JsonProperty(required = true) @JsonInclude(ALWAYS) String row) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
  @JsonSubTypes({@JsonSubTypes.Type(Card.class), @JsonSubTypes.Type(Cash.class)})
  interface Payment {}

  record Card(String number) implements Payment {}

  record Cash(long cents) implements Payment {}

  record Unsupported(JsonNode a, JsonNode b, List<OptionalLong> c, Clock d) {}

  record Coin(@JsonValue String name) {}

  record Till(Map<Coin, Long> coins) {}

  static final class Tree extends ArrayList<Tree> {
    private static final long serialVersionUID = 1;
  }

  record Sound(
      Instant at,
      Set<DayOfWeek> days,
      Map<String, Sound> children,
      @JsonDeserialize(as = String.class) Object any,
      Tree tree,
      @JsonSerialize(using = ToStringSerializer.class) Optional<String> custom) {
    @JsonIgnore
    public boolean isLeaf() {
      return children.isEmpty();
    }
  }

  /// Like many services, this one has constants after its codecs.
  static final class Shop {
    static final JacksonCodec<Basket> BASKETS = JacksonCodec.stable(Basket.class);
    static final byte[] EMPTY = BASKETS.encode(new Basket(null, null));
    static final Duration HOLD = Duration.ofDays(1);

    private Shop() {}
  }

  record Basket(Order order, Offer offer) {}

  static final class Order {
    static final Duration DEFAULT_HOLD = Shop.HOLD;

    @JsonInclude(ALWAYS)
    public Duration hold = DEFAULT_HOLD;
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Subscription.class))
  interface Offer {}

  record Subscription(Plan plan) implements Offer {}

  enum Plan {
    DAILY;

    final Duration hold = Shop.HOLD;
  }

  @Test
  void checkInitializesNoClassBeforeTheConstantsThatItReads() {
    assertThat(Shop.BASKETS.encode(new Basket(null, null))).isEqualTo(Shop.EMPTY);
    DeferredChecks.runAll();

    assertThat(Order.DEFAULT_HOLD).isEqualTo(Shop.HOLD);
    assertThat(Plan.DAILY.hold).isEqualTo(Shop.HOLD);
  }

  @Test
  void advisedAnnotationKeepsTheNull() {
    JacksonCodec<Order> codec = JacksonCodec.stable(Order.class);
    Order order = new Order();
    order.hold = null;

    assertThat(codec.decode(ByteBuffer.wrap(codec.encode(order))).hold).isNull();
  }

  @Test
  void everyFieldOfAnUnsupportedTypeIsNamed() {
    assertThat(problems(() -> JacksonCodec.stable(Unsupported.class)))
        .allMatch(problem -> problem.contains("not known to read back"))
        .map(problem -> problem.substring(0, problem.indexOf(' ')))
        .containsExactly("Unsupported.a", "Unsupported.b", "Unsupported.c", "Unsupported.d");
  }

  @Test
  void soundAndRecursiveTypesAreAccepted() {
    assertThat(problems(() -> JacksonCodec.stable(new TypeReference<List<Sound>>() {}).checkType()))
        .isEmpty();
  }

  static final class Account {
    public String owner;
    long cents;
  }

  record Loose(Map<String, Object> fields) {}

  record Amount(Number value) {}

  record Index(Map<Object, String> names) {}

  record Page<T>(List<T> items) {}

  record Wrapped(@JsonValue List<Object> values) {}

  record Shift(Time start) {}

  record Booking(@JsonFormat(pattern = "dd MMM yyyy") List<Date> days) {}

  record Meeting(Calendar start) {}

  record Audit(Timestamp at) {}

  record Attributes(@JsonDeserialize Map<String, Object> values) {}

  @JsonInclude(NON_EMPTY)
  record Note(String text, Long author) {}

  record Labels(@JsonInclude(NON_EMPTY) List<String> names) {}

  static final class Retry {
    @JsonInclude(NON_DEFAULT)
    public int attempts = 3;
  }

  static class Flag {
    private boolean isOpen;

    void open() {
      isOpen = true;
    }

    public boolean isOpen() {
      return isOpen;
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  record LenientOrder(long cents) {}

  @JsonIgnoreProperties(value = "open", allowGetters = true)
  static final class IgnoredFlag extends Flag {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes({@JsonSubTypes.Type(Debit.class), @JsonSubTypes.Type(Credit.class)})
  interface Entry {}

  @JsonTypeName("debit")
  record Debit(long cents) implements Entry {}

  @JsonTypeName("debit")
  record Credit(long cents) implements Entry {}

  record Balance(@JsonProperty(access = JsonProperty.Access.READ_ONLY) long cents) {}

  record Login(@JsonIgnore String token) {}

  @JsonIgnoreProperties("token")
  record Masked(String token) {}

  @JsonIgnoreProperties(value = "token", allowGetters = true)
  record Echoed(String token) {}

  @Retention(RetentionPolicy.RUNTIME)
  @JacksonAnnotationsInside
  @JsonRawValue
  @interface Verbatim {}

  record Bundled(@Verbatim String token) {}

  record Ratio(@JsonFormat(shape = JsonFormat.Shape.STRING) double value) {}

  record UserId(String value) {}

  record Balances(Map<UserId, Long> cents) {}

  record Status(String text) {
    @JsonKey
    @JsonValue
    String code() {
      return text;
    }

    @JsonCreator
    static Status of(String code) {
      return new Status(code);
    }
  }

  record Twice(Optional<Optional<String>> value) {}

  record Ranking(TreeSet<Cash> cards) {}

  static Stream<Arguments> typesThatNoMapperPreserves() {
    return Stream.of(
        Arguments.of(Account.class, "Account.cents", "getter"),
        Arguments.of(Loose.class, "Loose.fields", "Declare the type"),
        Arguments.of(Amount.class, "Amount.value", "Declare the type"),
        Arguments.of(Index.class, "Index.names", "Declare their type"),
        Arguments.of(Page.class, "Page.items", "TypeReference"),
        Arguments.of(Wrapped.class, "the value", "Declare the type"),
        Arguments.of(Balance.class, "Balance.cents", "@JsonProperty(access=READ_ONLY)"),
        Arguments.of(Login.class, "Login.token", "@JsonIgnore"),
        Arguments.of(Masked.class, "Masked.token", "not be stored"),
        Arguments.of(Echoed.class, "Echoed.token", "never read"),
        Arguments.of(Bundled.class, "Bundled.token", "@JsonRawValue"),
        Arguments.of(Ratio.class, "Ratio.value", "depend on the JDK"),
        Arguments.of(Balances.class, "Balances.cents", "toString()"),
        Arguments.of(Status.class, "the value", "@JsonKey and @JsonValue"),
        Arguments.of(Twice.class, "Twice.value", "Wrap it in a record"),
        Arguments.of(Ranking.class, "Ranking.cards", "not Comparable"),
        Arguments.of(Entry.class, "the value", "its own @JsonTypeName"),
        Arguments.of(Hall.class, "the value", "Key deserializer"),
        Arguments.of(Shift.class, "Shift.start", "LocalTime"),
        Arguments.of(Booking.class, "Booking.days", "java.time"),
        Arguments.of(Meeting.class, "Meeting.start", "OffsetDateTime"),
        Arguments.of(Audit.class, "Audit.at", "Instant"),
        Arguments.of(Attributes.class, "Attributes.values", "Declare the type"),
        Arguments.of(Note.class, "Note", "NON_EMPTY"),
        Arguments.of(Labels.class, "Labels.names", "NON_EMPTY"),
        Arguments.of(Retry.class, "Retry.attempts", "NON_DEFAULT"),
        Arguments.of(LenientOrder.class, "LenientOrder", "ignoreUnknown=true"),
        Arguments.of(IgnoredFlag.class, "Flag.isOpen", "setter"));
  }

  @ParameterizedTest
  @MethodSource("typesThatNoMapperPreserves")
  void refusalNamesTheFieldAndTheRemedy(Class<?> type, String field, String remedy) {
    assertThat(problems(() -> JacksonCodec.stable(type)))
        .singleElement()
        .asString()
        .startsWith(field)
        .contains(remedy);
    assertThat(problems(() -> JacksonCodec.of(type)))
        .singleElement()
        .asString()
        .startsWith(field)
        .contains(remedy);
  }

  @Test
  void nullThatWouldNotDecodeIsRefused() {
    assertThat(problems(() -> JacksonCodec.stable(Ticket.class)))
        .singleElement()
        .asString()
        .contains("Ticket.seat", "required");
    assertThat(problems(() -> JacksonCodec.stable(Payment.class)))
        .singleElement()
        .asString()
        .contains("Card.number", "deduce");
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
  sealed interface Result<T> {}

  record Found<T>(T value) implements Result<T> {}

  record Search(Result<List<Result<Long>>> result) {}

  @Test
  void typeArgumentWithATypeIdIsRefusedOnlyAtTheTopLevel() {
    Search search = new Search(new Found<>(List.of(new Found<>(5L))));
    Codec<Search> wrapped = JacksonCodec.stable(Search.class);

    assertThat(
            problems(() -> JacksonCodec.stable(new TypeReference<Result<List<Result<Long>>>>() {})))
        .singleElement()
        .asString()
        .contains("Wrap it in a record");
    assertThat(wrapped.decode(ByteBuffer.wrap(wrapped.encode(search)))).isEqualTo(search);
  }

  record Dates(
      Date number,
      @JsonFormat(shape = JsonFormat.Shape.STRING) Date text,
      Map<Date, String> byDate,
      java.sql.Date day,
      @JsonFormat(pattern = "dd MMM yyyy") Instant instant) {}

  static final class Bean {
    private boolean isActive;
    private String url;
    transient int cached;
    @JsonIgnore transient String scratch;

    @JsonProperty("n")
    long number;

    public boolean isActive() {
      return isActive;
    }

    public void setActive(boolean active) {
      isActive = active;
    }

    public String getURL() {
      return url;
    }

    public void setURL(String url) {
      this.url = url;
    }
  }

  @Test
  void datesThatEveryJvmWritesAlikeAndOrdinaryBeansAreAccepted() {
    assertThat(problems(() -> JacksonCodec.stable(Dates.class).checkType())).isEmpty();
    assertThat(problems(() -> JacksonCodec.stable(Bean.class).checkType())).isEmpty();
  }

  record Queue(LinkedHashMap<String, Long> waiting) {}

  @Test
  void orderedMapIsRefusedForEverythingButASnapshot() throws Exception {
    JacksonCodec<Queue> codec = JacksonCodec.stable(Queue.class);
    Queue queue = new Queue(new LinkedHashMap<>());
    List.of("zoe", "ada").forEach(name -> queue.waiting().put(name, 1L));

    assertThat(
            codec
                .read(SnapshotRoundTripProperties.write(codec.snapshotOf(queue)))
                .waiting()
                .keySet())
        .containsExactly("zoe", "ada");
    assertThat(
            List.<ThrowingCallable>of(
                () -> CommandType.of("put", codec, Codec.bool()),
                () -> CommandType.of("take", Codec.bool(), codec.withLenientReplies()),
                () -> QueryType.of("has", codec, Codec.bool()),
                () -> QueryType.of("get", Codec.bool(), Codec.optional(codec))))
        .allSatisfy(use ->
            assertThat(problems(use))
                .singleElement()
                .asString()
                .contains("Queue.waiting", "sorted"));
    assertThat(problems(JacksonCodec.stable(new TypeReference<TimerMap<String>>() {})::checkType))
        .singleElement()
        .asString()
        .contains("TimerMap");
  }

  @Test
  void mapWhoseKeysCannotBeSortedIsNamed() {
    assertThat(problems(JacksonCodec.stable(Till.class)::checkType))
        .singleElement()
        .asString()
        .contains("Till.coins", "not Comparable");
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Fancy.class))
  interface Style {}

  enum Fancy implements Style {
    BOLD {}
  }

  @Test
  void enumConstantWithABodyReadsBack() {
    Codec<Style> current = JacksonCodec.stable(Style.class);

    assertThat(current.decode(ByteBuffer.wrap(current.encode(Fancy.BOLD)))).isEqualTo(Fancy.BOLD);
  }

  sealed interface Shape {}

  record Circle(int radius) implements Shape {}

  record Seat(int row) implements Comparable<Seat> {
    @Override
    public String toString() {
      return "row " + row;
    }

    @Override
    public int compareTo(Seat other) {
      return Integer.compare(row, other.row);
    }
  }

  record Hall(Map<Seat, String> guests) {}

  static final class Price {
    public final long cents;

    Price(long euros, long rest) {
      cents = 100 * euros + rest;
    }
  }

  static class Basic {
    public int items;

    public boolean isEmpty() {
      return items == 0;
    }
  }

  static final class Cart extends Basic {}

  @JsonIgnoreProperties(value = "empty", allowGetters = true)
  static final class AnnotatedCart extends Basic {}

  interface Outline {}

  record WriteOnly(List<Outline> shapes, Price price, Cart cart) {}

  record Annotated(
      @JsonDeserialize(contentAs = Circle.class) List<Shape> shapes,
      @JsonTypeInfo(use = JsonTypeInfo.Id.NAME) @JsonSubTypes(@JsonSubTypes.Type(Circle.class))
          Shape shape,
      AnnotatedCart cart) {}

  @Test
  void fieldsThatEncodeButDoNotDecodeAreNamedBeforeTheyAreSet() {
    assertThat(problems(() -> JacksonCodec.stable(WriteOnly.class)))
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).contains("WriteOnly.shapes", "@JsonTypeInfo"),
            it -> assertThat(it).contains("WriteOnly.price", "@JsonCreator"),
            it -> assertThat(it).contains("Basic.empty", "allowGetters"));
  }

  @Test
  void annotationsThatMakeAFieldDecodeAreAccepted() {
    JacksonCodec<Annotated> codec = JacksonCodec.stable(Annotated.class);
    Circle circle = new Circle(1);
    byte[] bytes = codec.encode(new Annotated(List.of(circle), circle, new AnnotatedCart()));

    assertThat(codec.decode(ByteBuffer.wrap(bytes)).shape()).isEqualTo(circle);
  }

  static final class Gateway {
    static final String DEFAULT_URL = readUrl();
    public String url = DEFAULT_URL;

    private static String readUrl() {
      throw new AssertionError("no gateway is configured");
    }
  }

  record Invoice(long cents, Gateway gateway) {}

  @Test
  void classWhoseInitializerFailsIsRefused() {
    assertThat(problems(() -> JacksonCodec.stable(Invoice.class)))
        .singleElement()
        .asString()
        .contains("Invoice.gateway", "no gateway is configured");
  }

  /// Returns the lines of the refusal that each name a problem, or none if nothing is refused.
  static List<String> problems(ThrowingCallable declaration) {
    Throwable thrown = catchThrowable(declaration);
    if (thrown == null) {
      return List.of();
    }
    assertThat(thrown).isInstanceOf(IllegalArgumentException.class);
    return thrown
        .getMessage()
        .lines()
        .filter(line -> line.startsWith("- "))
        .map(line -> line.substring(2))
        .toList();
  }
}
