package io.bowline.raft.codec;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.bowline.raft.grpc.CapturedWarnings;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class StableTypeCheckerTest {
  @AutoClose private final CapturedWarnings warnings = new CapturedWarnings(JacksonCodec.class);

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Quota.class))
  interface Setting {}

  static final class Quota implements Setting {
    public String owner;
    public long used = 1;
    public Long limit = 10L;

    @JsonInclude(ALWAYS)
    public Long burst = 20L;

    @JsonInclude(NON_NULL)
    public List<String> neverNull = List.of();
  }

  record Ticket(
      @JsonProperty(required = true) String seat,
      @JsonProperty(required = true) @JsonInclude(ALWAYS) String row) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
  @JsonSubTypes({@JsonSubTypes.Type(Card.class), @JsonSubTypes.Type(Cash.class)})
  interface Payment {}

  record Card(String number) implements Payment {}

  record Cash(long cents) implements Payment {}

  record Unsupported(Optional<String> a, Optional<String> b, List<OptionalLong> c, Clock d) {}

  record Till(Map<Cash, Long> coins) {}

  static final class Tree extends ArrayList<Tree> {
    private static final long serialVersionUID = 1;
  }

  record Sound(
      Instant at,
      Set<DayOfWeek> days,
      Map<String, Sound> children,
      Object any,
      JsonNode json,
      Tree tree,
      @JsonIgnore Optional<String> ignored,
      @JsonSerialize(using = ToStringSerializer.class) Optional<String> custom) {}

  /** Like many services, this one has constants after its codecs. */
  static final class Shop {
    static final JacksonCodec<Basket> BASKETS = JacksonCodec.stable(Basket.class);
    static final byte[] EMPTY = BASKETS.encode(new Basket(null, null));
    static final Duration HOLD = Duration.ofDays(1);

    private Shop() {}
  }

  record Basket(Order order, Offer offer) {}

  static final class Order {
    static final Duration DEFAULT_HOLD = Shop.HOLD;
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

    assertThat(Order.DEFAULT_HOLD).isEqualTo(Shop.HOLD);
    assertThat(Plan.DAILY.hold).isEqualTo(Shop.HOLD);
    assertOnlyWarning("Order.hold", "initial value");
  }

  @Test
  void nestedFieldWithAnInitialValueIsNamedOnce() {
    JacksonCodec.stable(new TypeReference<Map<String, List<Setting>>>() {}).encode(Map.of());
    JacksonCodec.stable(new TypeReference<Map<String, List<Setting>>>() {}).encode(Map.of());

    assertOnlyWarning("Quota.limit", "initial value", "@JsonInclude(ALWAYS)", "rolling release");
  }

  @Test
  void advisedAnnotationKeepsTheNull() {
    JacksonCodec<Quota> codec = JacksonCodec.stable(Quota.class);
    Quota quota = new Quota();
    quota.burst = null;

    assertThat(codec.decode(ByteBuffer.wrap(codec.encode(quota))).burst).isNull();
  }

  @Test
  void requiredComponentIsNamed() {
    JacksonCodec.stable(Ticket.class);

    assertOnlyWarning("Ticket.seat", "required");
  }

  @Test
  void fieldOfADeducedTypeIsNamed() {
    JacksonCodec.stable(Payment.class).withStrictSnapshots().encode(new Cash(1));

    assertOnlyWarning("Card.number", "deduce");
  }

  @Test
  void everyFieldOfAnUnsupportedTypeIsNamed() {
    JacksonCodec.stable(Unsupported.class);

    for (String field : List.of("a", "b", "c", "d")) {
      assertThat(warnings.containing("cannot encode", "Unsupported." + field)).hasSize(1);
    }
  }

  @Test
  void mapWhoseKeysCannotBeSortedIsNamed() {
    Till ordered = new Till(new LinkedHashMap<>(Map.of(new Cash(1), 1L)));

    assertThatThrownBy(() -> JacksonCodec.stable(Till.class).encode(ordered))
        .isInstanceOf(UncheckedIOException.class);
    assertThat(warnings.containing()).hasSize(2);
    assertThat(warnings.containing("Till.coins", "not Comparable", "will fail")).hasSize(1);
    assertThat(warnings.containing("Key deserializer")).hasSize(1);
  }

  @Test
  void soundAndRecursiveTypesCauseNoWarning() {
    JacksonCodec.stable(new TypeReference<List<Sound>>() {}).encode(List.of());

    assertThat(warnings.containing()).isEmpty();
  }

  sealed interface Shape {}

  record Circle(int radius) implements Shape {}

  record Seat(int row) implements Comparable<Seat> {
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

  static class Cart {
    public int items;

    public boolean isEmpty() {
      return items == 0;
    }
  }

  @JsonIgnoreProperties(value = "empty", allowGetters = true)
  static final class AnnotatedCart extends Cart {}

  record WriteOnly(List<Shape> shapes, Price price, Cart cart) {}

  record Annotated(
      @JsonDeserialize(contentAs = Circle.class) List<Shape> shapes,
      @JsonTypeInfo(use = JsonTypeInfo.Id.NAME) @JsonSubTypes(@JsonSubTypes.Type(Circle.class))
          Shape shape,
      AnnotatedCart cart) {}

  @Test
  void fieldsThatEncodeButDoNotDecodeAreNamedBeforeTheyAreSet() {
    JacksonCodec.stable(WriteOnly.class).encode(new WriteOnly(List.of(), null, null));

    assertThat(warnings.containing()).hasSize(3);
    assertThat(warnings.containing("WriteOnly.shapes", "@JsonTypeInfo")).hasSize(1);
    assertThat(warnings.containing("WriteOnly.price", "@JsonCreator")).hasSize(1);
    assertThat(warnings.containing("Cart.empty", "allowGetters")).hasSize(1);
  }

  @Test
  void mapWhoseKeysDoNotDecodeIsNamed() {
    JacksonCodec.stable(Hall.class).encode(new Hall(Map.of()));

    assertOnlyWarning("decode", "Key deserializer", "Seat");
  }

  @Test
  void annotationsThatMakeAFieldDecodeSilenceTheWarning() {
    JacksonCodec<Annotated> codec = JacksonCodec.stable(Annotated.class);
    Circle circle = new Circle(1);
    byte[] bytes = codec.encode(new Annotated(List.of(circle), circle, new AnnotatedCart()));

    assertThat(codec.decode(ByteBuffer.wrap(bytes)).shape()).isEqualTo(circle);
    assertThat(warnings.containing()).isEmpty();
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
  void errorInTheInitializerOfAnUnusedClassIsOnlyAWarning() {
    byte[] bytes = JacksonCodec.stable(Invoice.class).encode(new Invoice(1, null));

    assertThat(bytes).asString().isEqualTo("{\"cents\":1}");
    assertOnlyWarning("Invoice.gateway", "no gateway is configured");
  }

  private void assertOnlyWarning(String... fragments) {
    assertThat(warnings.containing()).singleElement().asString().contains(fragments);
  }
}
