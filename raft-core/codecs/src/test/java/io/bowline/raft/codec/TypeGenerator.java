package io.bowline.raft.codec;

import java.util.List;
import java.util.Random;

/// Writes the Java source of a random type, and of a method that returns random values of it.
///
/// A part is a line of "type | value" or "type | value | declarations". In it, `$N` is a new name,
/// `$T` and `$V` are an inner type and one of its values, and `$K` and `$Y` are a type of keys and
/// a key. A part that starts with "?" is doubtful, so a codec may refuse its type. A value that
/// calls `doubt` may fail at its write. A `Lossy` class has code of its own that changes some
/// values, and says which.
final class TypeGenerator {
  /// The superclass of every sample.
  static final String VALUES =
      """
      import java.util.*;

      public class Values {
        public static Random random;
        public static boolean isDoubtful;
        public interface Lossy extends java.util.concurrent.Callable<Boolean> {}
        public static class Rounding extends com.fasterxml.jackson.databind.JsonSerializer<java.math.BigDecimal> {
          public void serialize(java.math.BigDecimal value, com.fasterxml.jackson.core.JsonGenerator out,
              com.fasterxml.jackson.databind.SerializerProvider provider) throws java.io.IOException {
            out.writeNumber(value.setScale(2, java.math.RoundingMode.DOWN));
          }
        }
        static String secret() { return rarely() ? "secret" : "****"; }
        // Jackson also shares one empty array, so a set cannot keep two.
        static final byte[] NO_BYTES = {};

        @SafeVarargs static <T> T one(T... all) { return all[random.nextInt(all.length)]; }
        static boolean rarely() { return random.nextInt(6) == 0; }
        static <T> T doubt(T value) { isDoubtful = true; return value; }
        static <T> T orNull(T value) {
          return !rarely() ? value : value instanceof Optional ? doubt(null) : null;
        }
        static String text() {
          return one("", "ada", "Z", "null", "7", "\\\\", "\\\\uD83D", "\\0\\n\\"", "\\uD83D", "a\\uDE00")
              + one("", "", "\\uD83D\\uDE00", "\\u2028\\u00e9", "x".repeat(1_020));
        }
        static <T, C extends Collection<T>> C fill(C all, java.util.function.Supplier<T> element) {
          for (int i = random.nextInt(4); i > 0; i--) all.add(element.get());
          return all;
        }
        static <K, V, M extends Map<K, V>> M fill(
            M map, java.util.function.Supplier<K> key, java.util.function.Supplier<V> value) {
          for (int i = random.nextInt(4); i > 0; i--) map.put(key.get(), value.get());
          return map;
        }
        static <T> Comparator<T> order() { return rarely() ? doubt(Collections.reverseOrder()) : null; }
      }
      """;

  private static final String SOURCE =
      """
      import com.fasterxml.jackson.annotation.*;
      import com.fasterxml.jackson.core.type.TypeReference;
      import com.fasterxml.jackson.databind.annotation.*;
      import java.math.*;
      import java.time.*;
      import java.util.*;
      import java.util.concurrent.*;

      public class Sample$I extends Values {
      public static final TypeReference<?> TYPE = new TypeReference<$T>() {};
      public static Object value() { return $V; }
      $D}
      """;

  private static final List<String> COMPARABLE_KEYS =
      """
      String | text()
      Character | one('a', '\\0', '"', '\\uD83D')
      Boolean | random.nextBoolean()
      Byte | (byte) random.nextInt()
      Short | (short) random.nextInt()
      Integer | one(0, Integer.MIN_VALUE, random.nextInt())
      Long | one(5L, Long.MAX_VALUE, random.nextLong())
      Float | one(-0f, 0f, Float.NaN, Float.MIN_VALUE, 1f / 0, Float.intBitsToFloat(random.nextInt() >>> 2))
      Double | one(-0d, 0d, Double.NaN, 2e23, -1d / 0, Double.longBitsToDouble(random.nextLong() >>> 2))
      BigInteger | rarely() ? doubt(BigInteger.TEN.pow(1_001)) : new BigInteger(one(1, 64, 200), random)
      BigDecimal | new BigDecimal(rarely() ? doubt(one("1.5", "0")) : one("1.50", "1E+3", "-0.000", "12345678901234567.890"))
      UUID | new UUID(one(0L, random.nextLong()), 0)
      java.net.URI | java.net.URI.create(one("", "a/b?c#d", "urn:x:y"))
      Date | rarely() ? doubt(one(new java.sql.Timestamp(5), new Date(random.nextLong()))) : new Date(random.nextInt() * 999L)
      Instant | one(Instant.MIN, Instant.MAX, Instant.ofEpochSecond(random.nextInt(), 1))
      LocalDate | one(LocalDate.MIN, LocalDate.MAX, LocalDate.EPOCH)
      OffsetDateTime | one(OffsetDateTime.MAX, Instant.EPOCH.atOffset(ZoneOffset.ofTotalSeconds(random.nextInt(99))))
      Duration | Duration.ofNanos(random.nextLong() >> random.nextInt(64))
      YearMonth | YearMonth.of(one(-1, 2027, 10_000), 2)
      DayOfWeek | one(DayOfWeek.values())
      $N | one($N.values()) | enum $N { A { public String toString() { return "B"; } }, @JsonProperty("b") B }
      $N | one($N.values()) | enum $N { A, B; @JsonValue int code() { return 1 - ordinal(); } }
      ?$N | one($N.values()) | enum $N { A, B; @JsonValue String code() { return "same"; } }
      ?$N | one($N.values()) | enum $N { A, B; @JsonKey String code() { return "k" + name(); } }
      $N | new $N(text()) | record $N(@JsonValue String a) implements Comparable<$N> { @JsonCreator $N {} public int compareTo($N o) { return a.compareTo(o.a); } }
      $N | new $N(text()) | public record $N(String a) implements Comparable<$N> { public String toString() { return a; } public int compareTo($N o) { return a.compareTo(o.a); } }
      ?$N | new $N(text()) | public record $N(String a) implements Comparable<$N> { public int compareTo($N o) { return a.compareTo(o.a); } }
      $N | doubt(new $N(one("a", "A"))) | public record $N(String a) implements Comparable<$N> { public String toString() { return a; } public int compareTo($N o) { return a.compareToIgnoreCase(o.a); } }
      """
          .lines()
          .toList();

  private static final List<String> OTHER_KEYS =
      """
      Currency | Currency.getInstance(one("EUR", "JPY", "USD"))
      ZoneId | ZoneId.of(one("Z", "UTC", "+01:00", "Europe/Paris"))
      Period | Period.of(random.nextInt(), 14, -1)
      Locale | rarely() ? doubt(one(Locale.of("a_b"), Locale.of("ja", "JP", "JP"), Locale.forLanguageTag("und-Latn"), Locale.forLanguageTag("x-a"))) : one(Locale.ROOT, Locale.UK, Locale.forLanguageTag("zh-Hant-TW"))
      ?Object | one(5L, new BigDecimal("1.50"))
      ?Number | one(5L, new BigDecimal("1.50"))
      ?CharSequence | new StringBuilder("a")
      """
          .lines()
          .toList();

  private static final List<String> LEAVES =
      """
      byte[] | one(NO_BYTES, new byte[] {-1, 0})
      char[] | text().toCharArray()
      double[] | new double[] {-0d, Double.NaN, random.nextDouble()}
      java.util.concurrent.atomic.AtomicLong | new java.util.concurrent.atomic.AtomicLong(random.nextLong())
      ZonedDateTime | Instant.parse("2027-10-31T01:30:00Z").minusSeconds(one(0, 3600)).atZone(ZoneId.of("Europe/Paris"))
      EnumSet<DayOfWeek> | fill(EnumSet.noneOf(DayOfWeek.class), () -> one(DayOfWeek.values()))
      $N | new $N(random.nextLong(), -0f, '\\uDE00', true) | record $N(@JsonFormat(shape = JsonFormat.Shape.STRING) long a, float b, char c, @JsonFormat(shape = JsonFormat.Shape.NUMBER) boolean d) {}
      $N | new $N(rarely() ? doubt(null) : text()) | record $N(@JsonValue String a) { @JsonCreator $N {} }
      ?$N | new $N(1, 2) | record $N(int a, int b) { @JsonValue String text() { return a + "/" + b; } }
      ?$N | new $N(new Date(5)) | record $N(@JsonFormat(pattern = "yyyy", locale = "en") Date a) {}
      ?$N | new $N(one("", "a")) | record $N(@JsonInclude(JsonInclude.Include.NON_EMPTY) String a) {}
      ?OptionalLong | OptionalLong.of(5)
      ?java.util.regex.Pattern | java.util.regex.Pattern.compile("a", 2)
      ?java.sql.Timestamp | java.sql.Timestamp.from(Instant.ofEpochSecond(1, 1))
      ?com.fasterxml.jackson.databind.JsonNode | new com.fasterxml.jackson.databind.node.DecimalNode(new BigDecimal("12345678901234567.89"))
      ?List<?> | List.of(5L)
      SortedSet<$K> | fill(new TreeSet<$K>(order()), () -> $Y)
      PriorityQueue<$K> | fill(new PriorityQueue<$K>(1, order()), () -> $Y)
      Queue<$K> | doubt(fill(new PriorityQueue<$K>(1, order()), () -> $Y))
      """
          .lines()
          .toList();

  private static final List<String> COMPOSITES =
      """
      List<$T> | fill(new ArrayList<$T>(), () -> orNull($V))
      Deque<$T> | fill(new LinkedList<$T>(), () -> $V)
      ArrayDeque<$T> | fill(new ArrayDeque<$T>(), () -> $V)
      Set<$T> | Set.copyOf(fill(new ArrayList<$T>(), () -> $V))
      HashSet<$T> | fill(new HashSet<$T>(), () -> orNull($V))
      SequencedSet<$T> | fill(new LinkedHashSet<$T>(), () -> orNull($V))
      Map<$K, $T> | fill(new HashMap<$K, $T>(), () -> $Y, () -> orNull($V))
      Map<$K, $T> | Map.copyOf(fill(new HashMap<$K, $T>(), () -> $Y, () -> $V))
      ConcurrentMap<$K, $T> | fill(new ConcurrentHashMap<$K, $T>(), () -> $Y, () -> $V)
      NavigableMap<$K, $T> | fill(new TreeMap<$K, $T>(order()), () -> $Y, () -> orNull($V))
      ?SequencedMap<String, $T> | fill(new LinkedHashMap<String, $T>(), () -> text(), () -> $V)
      ?LinkedHashMap<$K, $T> | fill(new LinkedHashMap<$K, $T>(), () -> $Y, () -> $V)
      Optional<$T> | rarely() ? Optional.empty() : Optional.of($V)
      ?java.util.concurrent.atomic.AtomicReference<$T> | new java.util.concurrent.atomic.AtomicReference<$T>(orNull($V))
      $N | new $N(orNull($V), 1, null) | record $N($T a, long b, String unset) {}
      $N | doubt(new $N($V)) | record $N($T a) { public boolean isBlank() { return false; } }
      $N | new $N($V, rarely() ? new $N($V, null) : null) | record $N($T a, $N next) {}
      $N[] | new $N[] {new $N($V), null} | record $N($T a) {}
      $N<$T> | new $N<$T>(orNull($V)) | record $N<X>(X a) {}
      ?$N | new $N<$T>($V) | record $N<X>(X a) {}
      $N | new $N(orNull($V), 2) | @JsonFormat(shape = JsonFormat.Shape.ARRAY) record $N($T z, int a) {}
      $N | new $N(orNull($V)) | record $N(@JsonProperty("b") @JsonAlias("c") @JsonInclude(JsonInclude.Include.NON_ABSENT) $T a) {}
      ?$N | new $N($V) | record $N(@JsonIgnore $T a) {}
      ?$N | new $N($V) | record $N(@JsonProperty(access = JsonProperty.Access.READ_ONLY) $T a) {}
      ?$N | new $N(orNull($V)) | record $N(@JsonProperty(required = true) $T a) {}
      ?$N | new $N(orNull($V)) | record $N(@JsonUnwrapped $T a) {}
      ?$N | new $N($V) | @JsonIgnoreProperties(value = "a", allowGetters = true) record $N($T a) {}
      $N | one(new $NA(orNull($V)), new $NB(), $NC.C) | sealed interface $N {} record $NA($T a) implements $N {} sealed interface $NS extends $N {} @JsonTypeName("b") record $NB() implements $NS {} enum $NC implements $N { C {} }
      $N<$T> | one(new $NA<$T>($V), new $NB<$T>()) | sealed interface $N<X> {} record $NA<X>(X a) implements $N<X> {} record $NB<X>() implements $N<X> {}
      $N | rarely() ? doubt(new $NB() {}) : new $NA($V) | sealed interface $N {} record $NA($T a) implements $N {} non-sealed interface $NB extends $N {}
      $N | one(new $NA($V), new $NB()) | @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT) @JsonSubTypes(@JsonSubTypes.Type(value = $NB.class, name = "b")) sealed interface $N {} record $NA($T a) implements $N {} record $NB() implements $N {}
      $N | rarely() ? doubt(new $NB()) : new $NA($V) | @JsonTypeInfo(use = JsonTypeInfo.Id.NAME) @JsonSubTypes(@JsonSubTypes.Type($NA.class)) interface $N {} record $NA($T a) implements $N {} record $NB() implements $N {}
      ?$N | one(new $NA($V), new $NB($V, 1)) | @JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION) @JsonSubTypes({@JsonSubTypes.Type($NA.class), @JsonSubTypes.Type($NB.class)}) interface $N {} record $NA(@JsonInclude $T a) implements $N {} record $NB(@JsonInclude $T a, int b) implements $N {}
      $N | (rarely() ? doubt(new $N() {}) : new $N()).set(orNull($V)) | static class $N { public $T a; public String b = "initial"; $N set($T v) { a = v; b = orNull("b"); return this; } }
      $N | new $N().set($V) | static final class $N { private final List<$T> a = new ArrayList<>(); public List<$T> getA() { return a; } $N set($T v) { a.add(v); return this; } }
      $N | new $N().set($V) | @JsonInclude(JsonInclude.Include.NON_ABSENT) static final class $N { public $T a; @JsonInclude(JsonInclude.Include.NON_NULL) public Long b = 1L; $N set($T v) { a = v; b = rarely() ? doubt(null) : b; return this; } }
      $N | new $N($V, secret()) | record $N($T a, String b) implements Lossy { public String b() { return "****"; } public Boolean call() { return !b.equals("****"); } }
      $N | new $N($V, new BigDecimal(rarely() ? "0.0149" : "0.01")) | record $N($T a, @JsonSerialize(using = Rounding.class) BigDecimal b) implements Lossy { public Boolean call() { return b.scale() > 2; } }
      $N | new $N($V, rarely() ? 2 : 0) | record $N($T a, long b) implements Lossy { $N { b *= 2; } public Boolean call() { return b != 0; } }
      $N | new $N().set($V) | static final class $N implements Lossy { public $T a; private String b = secret(); public String getB() { return b; } public void setB(String v) { b = "****"; } $N set($T v) { a = v; return this; } public Boolean call() { return !b.equals("****"); } }
      $N | new $N().set($V) | static final class $N implements Lossy { private List<$T> a = new ArrayList<>(); public List<$T> getA() { return new ArrayList<>(a.subList(0, 1)); } public void setA(List<$T> v) { a = v; } $N set($T v) { a.add(v); if (rarely()) a.add(v); return this; } public Boolean call() { return a.size() > 1; } }
      ?$N | new $N().set($V) | static final class $N { private $T a; $N set($T v) { a = v; return this; } }
      ?$N | new $N().set($V) | static final class $N { public $T a; public int getB() { return 1; } $N set($T v) { a = v; return this; } }
      """
          .lines()
          .toList();

  /// The source of one class, and whether a codec may refuse its type.
  record Sample(String source, boolean isDoubtful) {}

  /// A type, and a call that returns one of its values.
  private record Part(String type, String value) {}

  private final Random random;
  private final StringBuilder declarations = new StringBuilder();
  private int names;
  private boolean isDoubtful;

  TypeGenerator(Random random) {
    this.random = random;
  }

  /// The first samples have each composite around a string, so that every run tries them all.
  Sample sample(int index) {
    Part root =
        index < COMPOSITES.size()
            ? expand(COMPOSITES.get(index), -1)
            : expand(pick(COMPOSITES), random.nextInt(3));
    // At the top level, a subtype loses what the declaration says about its type arguments.
    isDoubtful |= root.type().matches("Sealed\\d+<.*");
    String source =
        SOURCE
            .replace("$I", String.valueOf(index))
            .replace("$T", root.type())
            .replace("$V", root.value())
            .replace("$D", declarations);
    return new Sample(source, isDoubtful);
  }

  /// Draws a doubtful part less often, so that most types are accepted.
  private String pick(List<String> parts) {
    String part = parts.get(random.nextInt(parts.size()));
    return part.startsWith("?") && random.nextBoolean() ? pick(parts) : part;
  }

  private Part inner(int depth) {
    if (depth < 0) {
      return expand(COMPARABLE_KEYS.getFirst(), depth);
    }
    var leaves = List.of(COMPARABLE_KEYS, COMPARABLE_KEYS, OTHER_KEYS, LEAVES, LEAVES);
    return expand(
        pick(depth > 0 ? COMPOSITES : leaves.get(random.nextInt(leaves.size()))), depth - 1);
  }

  private Part expand(String part, int depth) {
    isDoubtful |= part.startsWith("?");
    String text = part.replaceFirst("^\\?", "");
    if (text.contains("$K")) {
      boolean isSorted = text.contains("order()");
      Part key = expand(pick(isSorted || random.nextInt(3) > 0 ? COMPARABLE_KEYS : OTHER_KEYS), 0);
      text = text.replace("$K", key.type()).replace("$Y", key.value());
    }
    if (text.contains("$T")) {
      Part inner = inner(depth);
      isDoubtful |= text.startsWith("Optional<") && inner.type().startsWith("Optional<");
      // A snapshot's check may fail to pair the elements of nested sets, if they have no equals.
      boolean nestsSets = text.matches("(Hash)?Set<.*") && declarations.indexOf("Set<") >= 0;
      text =
          text.replace("$T", inner.type())
              .replace("$V", nestsSets ? "doubt(" + inner.value() + ")" : inner.value());
    }
    String name = (text.contains("sealed") ? "Sealed" : "T") + names++;
    List<String> columns = List.of(text.replace("$N", name).split(" \\| "));
    columns.stream().skip(2).forEach(it -> declarations.append(it).append('\n'));
    declarations.append(
        "static %s new%s() { return %s; }%n".formatted(columns.get(0), name, columns.get(1)));
    return new Part(columns.get(0), "new" + name + "()");
  }
}
