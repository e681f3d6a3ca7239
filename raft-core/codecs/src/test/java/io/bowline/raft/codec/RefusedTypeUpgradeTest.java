package io.bowline.raft.codec;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.raft.model.Codec;
import java.sql.Time;
import java.sql.Timestamp;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Reads rows that earlier releases wrote with types that are now refused. Never edit the JSON.
class RefusedTypeUpgradeTest {
  /// The row's type before and after its upgrade step. The latter is null if it has no step.
  record Row(Class<?> before, Class<?> after, String json) {}

  static final class Hidden {
    public String owner;
    long cents;
  }

  static final class Derived {
    public String owner;
    transient long cents;
  }

  @JsonInclude(NON_EMPTY)
  static final class Cart {
    public String id = "c";
    public List<String> tags = List.of();
  }

  record Loose(Map<String, Object> fields) {}

  record Page<T>(List<T> items) {}

  record Ordered(LinkedHashMap<String, Long> waiting) {}

  record Unordered(Map<String, Long> waiting) {}

  record Required(@JsonProperty(required = true) String seat) {}

  record Audit(Timestamp at) {}

  record English(@JsonFormat(pattern = "dd MMMM yyyy", locale = "en") Date at) {}

  record Shift(Time start) {}

  record Sequenced(SequencedMap<String, Long> waiting) {}

  record Document(JsonNode body) {}

  record Login(String user, @JsonIgnore String token) {}

  record User(String user) {}

  static final class Cached {
    public String owner;
    @JsonIgnore long cents;
  }

  record Sku(String code) implements Comparable<Sku> {
    @Override
    public int compareTo(Sku other) {
      return code.compareTo(other.code);
    }

    @Override
    public final String toString() {
      return code;
    }
  }

  record Stock(Map<Sku, Long> counts) {}

  record Ratio(@JsonFormat(shape = JsonFormat.Shape.STRING) double value) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
  @JsonSubTypes(@JsonSubTypes.Type(Cheque.class))
  interface Deduced {}

  record Cheque(String bank) implements Deduced {}

  static final class Computed {
    public int getSize() {
      return 1;
    }
  }

  @JsonIgnoreProperties(value = "size", allowGetters = true)
  static final class Ignored {
    public int getSize() {
      return 1;
    }
  }

  record Basket(long id, Computed unset) {}

  record FixedBasket(long id, Ignored unset) {}

  /// No value of these fields ever read back, so a readable row has none of them.
  record Unreadable(long id, Optional<String> a, Runnable b, Sized c) {}

  static final class Sized {
    public final int size;

    Sized(int width, int height) {
      size = width * height;
    }
  }

  record Trimmed(long id) {}

  static Stream<Row> rows() {
    return Stream.of(
        new Row(Hidden.class, Derived.class, "{'owner':'ada'}"),
        new Row(Cached.class, Derived.class, "{'owner':'ada'}"),
        new Row(Login.class, User.class, "{'user':'ada'}"),
        new Row(Sequenced.class, Unordered.class, "{'waiting':{'ada':2,'zoe':1}}"),
        new Row(Document.class, null, "{'body':{'a':1.5}}"),
        new Row(Stock.class, null, "{'counts':{'a':1}}"),
        new Row(Ratio.class, null, "{'value':'0.5'}"),
        new Row(English.class, null, "{'at':'05 March 2027'}"),
        new Row(Cart.class, null, "{'id':'c'}"),
        new Row(Audit.class, null, "{'at':1123}"),
        new Row(Loose.class, null, "{'fields':{'a':1.5,'b':{'c':5}}}"),
        new Row(Page.class, null, "{'items':[{'a':1}]}"),
        new Row(Ordered.class, Unordered.class, "{'waiting':{'ada':2,'zoe':1}}"),
        new Row(Required.class, null, "{'seat':'7A'}"),
        new Row(Shift.class, null, "{'start':'22:30:00'}"),
        new Row(Deduced.class, null, "{'bank':'b'}"),
        new Row(Basket.class, FixedBasket.class, "{'id':1}"),
        new Row(Unreadable.class, Trimmed.class, "{'id':1}"));
  }

  @ParameterizedTest
  @MethodSource("rows")
  void rowKeepsItsBytesAndItsValueAfterTheStep(Row row) {
    String json = row.json().replace('\'', '"');
    assertThat(JsonTypeCheckerTest.problems(() -> JacksonCodec.stable(row.before()).checkType()))
        .isNotEmpty();

    Object unchecked = rewrite(JacksonCodec.stableUnchecked(row.before()), json);
    if (row.after() != null) {
      assertThat(rewrite(JacksonCodec.stable(row.after()), json))
          .usingRecursiveComparison()
          .isEqualTo(unchecked);
    }
  }

  /// Reads the row as a table does, and checks that writing it again gives the same bytes.
  private static <T> T rewrite(Codec<T> codec, String json) {
    T value = Codec.withStorageFallback(codec).decode(UTF_8.encode(json));
    assertThat(codec.encode(value)).asString(UTF_8).isEqualTo(json);
    return value;
  }
}
