package io.bowline.raft.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.util.StdConverter;
import com.sun.management.ThreadMXBean;
import io.bowline.raft.codec.RowComparison.Layout;
import io.bowline.raft.model.Codec;
import io.bowline.raft.validation.LossyWrites;
import java.lang.management.ManagementFactory;
import java.lang.module.ModuleFinder;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Pins the verdicts of feature level 5, which are a stored format. Never change an expected one.
class RowComparisonTest {
  record Card(String number) {
    @Override
    public String number() {
      return "****" + number.substring(number.length() - 4);
    }
  }

  record Wallet(Map<String, Optional<Card>> byName, Set<Card> spare) {}

  static final class ToCents extends StdConverter<BigDecimal, BigDecimal> {
    @Override
    public BigDecimal convert(BigDecimal amount) {
      return amount.setScale(2, RoundingMode.HALF_UP);
    }
  }

  record Fee(@JsonSerialize(converter = ToCents.class) BigDecimal amount) {}

  record Fees(Set<Fee> all) {}

  static final class Login {
    private String hash;

    public String getHash() {
      return hash;
    }

    public void setHash(String password) {
      hash = "#" + password;
    }
  }

  record Counted(long version) {
    Counted {
      version++;
    }
  }

  record Book(Map<Long, String> bids, Set<Long> prices, Collection<Long> any) {}

  record Queued(SequencedSet<Long> waiting) {
    @Override
    public SequencedSet<Long> waiting() {
      return new TreeSet<>(waiting);
    }
  }

  /// Its `equals` finds everything equal, and its hash code differs in each JVM.
  static final class Careless {
    public long kept;
    long dropped;

    public long getDropped() {
      return 0;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Careless;
    }

    @Override
    public int hashCode() {
      return Careless.class.hashCode();
    }
  }

  /// Has no `equals`, so a set can hold several with the same contents.
  static final class Bag {
    public Set<Bag> inner = new HashSet<>();
    public byte[] bytes = {1};
  }

  static final class Code {
    private final String text;
    private int length;

    @JsonCreator
    Code(String text) {
      this.text = text;
    }

    int length() {
      return length;
    }

    @JsonValue
    String json() {
      length = text.length();
      return text.strip();
    }
  }

  record Name(String text) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Name {}

    @JsonValue
    String json() {
      return text.strip();
    }
  }

  @JsonSerialize(converter = Truncating.class)
  @JsonDeserialize(converter = Widening.class)
  record Weight(double grams) {}

  static final class Truncating extends StdConverter<Weight, Long> {
    @Override
    public Long convert(Weight weight) {
      return (long) weight.grams();
    }
  }

  static final class Widening extends StdConverter<Long, Weight> {
    @Override
    public Weight convert(Long grams) {
      return new Weight(grams.doubleValue());
    }
  }

  record Chain(Optional<Chain> next) {}

  static final class Loop {
    Loop self = this;

    @JsonProperty
    public Loop getSelf() {
      return null;
    }
  }

  record Verdict(Object row, String changedField) {}

  static Stream<Verdict> verdicts() {
    Card full = new Card("4111111111111234");
    Card masked = new Card("****1234");
    Login login = new Login();
    login.setHash("secret");
    Careless careless = new Careless();
    careless.dropped = 1;
    Map<Long, String> reversed = new TreeMap<>(Comparator.reverseOrder());
    Set<Long> reversedPrices = new TreeSet<>(Comparator.reverseOrder());
    Map<Long, String> inserted = new LinkedHashMap<>();
    inserted.put(101L, "zoe");
    inserted.put(99L, "ada");
    Set<Long> unsorted = new LinkedHashSet<>(List.of(3L, 1L, 2L));
    Bag bag = new Bag();
    for (int i = 0; i < 20; i++) {
      Bag part = new Bag();
      Stream.generate(Bag::new).limit(i % 3).forEach(part.inner::add);
      bag.inner.add(part);
    }
    return Stream.of(
        new Verdict(full, "Card.number"),
        new Verdict(masked, null),
        new Verdict(new Wallet(Map.of("a", Optional.of(full)), Set.of()), "Card.number"),
        new Verdict(new Wallet(Map.of(), Set.of(full, new Card("5500001"))), "Wallet.spare"),
        new Verdict(new Wallet(Map.of("a", Optional.empty()), Set.of(masked)), null),
        new Verdict(fee("0.0149"), "Fee.amount"),
        new Verdict(fee("1.5"), null),
        new Verdict(new Fees(Set.of(fee("1.5"), fee("2"), fee("0"))), null),
        new Verdict(new Fees(Set.of(fee("1.5"), fee("1.50"))), "Fees.all"),
        new Verdict(login, "Login.hash"),
        new Verdict(new Counted(0), "Counted.version"),
        new Verdict(new Book(inserted, unsorted, List.of(2L, 1L)), null),
        new Verdict(new Book(new TreeMap<>(inserted), new TreeSet<>(unsorted), null), null),
        new Verdict(new Book(reversed, null, null), "Book.bids"),
        new Verdict(new Book(null, reversedPrices, null), "Book.prices"),
        new Verdict(new Book(null, null, Set.of(1L)), "Book.any"),
        new Verdict(new Queued(new LinkedHashSet<>(unsorted)), "Queued.waiting"),
        new Verdict(new Queued(new LinkedHashSet<>(List.of(1L, 2L))), null),
        new Verdict(careless, "Careless.dropped"),
        new Verdict(bag, null),
        new Verdict(new Code("a"), null),
        new Verdict(new Code("a "), null),
        new Verdict(new Name("a"), null),
        new Verdict(new Name("a "), "Name.text"),
        new Verdict(new Weight(1.5), null));
  }

  @ParameterizedTest
  @MethodSource("verdicts")
  void verdictIsUnchanged(Verdict expected) {
    Class<?> type = expected.row().getClass();
    for (var codec : List.of(JacksonCodec.stable(type), JacksonCodec.of(type))) {
      assertThat(changedField(codec, expected.row(), false)).isEqualTo(expected.changedField());
    }
  }

  @Test
  void testAlsoComparesInsideAClassWithItsOwnSerializer() {
    var codec = JacksonCodec.stable(Weight.class);

    assertThat(changedField(codec, new Weight(1.5), true)).isEqualTo("Weight.grams");
    assertThat(changedField(codec, new Weight(2), true)).isNull();
    assertThat(changedField(JacksonCodec.stable(Code.class), new Code("a "), true))
        .startsWith("Code.");
  }

  @Test
  void wrappedCodecIsReadBackButAnUncheckedOneIsNot() {
    Card card = new Card("4111111111111234");

    assertThat(
            changedField(Codec.optional(JacksonCodec.stable(Card.class)), Optional.of(card), false))
        .isEqualTo("Card.number");
    assertThat(changedField(JacksonCodec.stableUnchecked(Card.class), card, false)).isNull();
  }

  @Test
  void keysThatOnlyTheFallbackDecodesPass() {
    record Counts(Map<String, Long> byKey) {}
    Map<String, Long> keys = new TreeMap<>(CodecsTest.collidingKeys());
    keys.put("half\uD83D", 1L);

    assertThat(changedField(JacksonCodec.of(Counts.class), new Counts(keys), false)).isNull();
  }

  record Large(Map<String, Long> byName, List<Name> names) {}

  @Test
  void equalRowIsComparedInLittleHeap() {
    int size = 20_000;
    Large row = new Large(new HashMap<>(), new ArrayList<>());
    for (long i = 0; i < size; i++) {
      row.byName().put("user" + i, i);
      row.names().add(new Name("user" + i));
    }
    Large copy = new Large(new TreeMap<>(row.byName()), List.copyOf(row.names()));
    var comparison =
        new RowComparison(
            Map.of(
                Large.class,
                Layout.ofFields(Large.class),
                Name.class,
                Layout.ofFields(Name.class)));
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    String changed = comparison.changedField(row, copy, Large.class, false);
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;

    assertThat(changed).isNull();
    assertThat(allocated / size).as("bytes per entry").isLessThan(200);
  }

  @Test
  void rowThatCouldOverflowTheStackIsNotDecoded() {
    Chain chain = new Chain(Optional.empty());
    for (int i = 1; i < 256; i++) {
      chain = new Chain(Optional.of(chain));
    }
    Chain tooDeep = new Chain(Optional.of(chain));

    assertThat(changedField(JacksonCodec.stable(Chain.class), chain, false)).isNull();
    assertThat(changedField(JacksonCodec.stable(String.class), "\"[".repeat(600), false)).isNull();
    assertThatThrownBy(() -> changedField(JacksonCodec.stable(Chain.class), tooDeep, false))
        .hasMessageContaining("over 256 levels");
  }

  @Test
  void deepRowAndHiddenCycleGetAVerdictOnADefaultStack() throws Exception {
    var task =
        new FutureTask<>(() -> {
          Chain chain = new Chain(Optional.empty());
          for (int i = 1; i < 200; i++) {
            chain = new Chain(Optional.of(chain));
          }
          assertThatThrownBy(() -> changedField(JacksonCodec.stable(Loop.class), new Loop(), false))
              .isInstanceOf(IllegalArgumentException.class)
              .hasMessageContaining("cycle");
          return changedField(JacksonCodec.stable(Chain.class), chain, false);
        });
    new Thread(null, task, "apply", 1 << 20).start();

    assertThat(task.get()).isNull();
  }

  @Test
  @Tag("slow")
  void fieldThatItsModuleHidesIsRefusedAtTheStart(@TempDir Path directory) throws Exception {
    Class<?> hidden = recordInModule(directory.resolve("exported"), "exports shop;");
    Class<?> open = recordInModule(directory.resolve("opened"), "opens shop;");

    assertThatThrownBy(() -> JacksonCodec.stable(hidden))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("Order.cents", "Open its package");
    assertThat(JsonTypeCheckerTest.problems(() -> JacksonCodec.stable(open).checkType())).isEmpty();
  }

  private static Class<?> recordInModule(Path directory, String directive) throws Exception {
    Files.createDirectories(directory);
    Path module =
        Files.writeString(directory.resolve("module-info.java"), "module shop {" + directive + "}");
    Path order =
        Files.writeString(
            directory.resolve("Order.java"), "package shop; public record Order(long cents) {}");
    Path classes = directory.resolve("classes");
    String[] arguments = {"-cp", "", "-d", classes.toString(), module.toString(), order.toString()};
    assertThat(ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, arguments))
        .isZero();
    ModuleLayer boot = ModuleLayer.boot();
    return boot.defineModulesWithOneLoader(
            boot.configuration()
                .resolve(ModuleFinder.of(classes), ModuleFinder.of(), Set.of("shop")),
            ClassLoader.getSystemClassLoader())
        .findLoader("shop")
        .loadClass("shop.Order");
  }

  private static Fee fee(String amount) {
    return new Fee(new BigDecimal(amount));
  }

  /// Encodes a row as a transaction does, and returns the verdict.
  @SuppressWarnings("unchecked") // Each caller pairs the codec with its row.
  static String changedField(Codec<?> codec, Object row, boolean isTest) {
    List<String> verdicts = new ArrayList<>();
    var _ =
        LossyWrites.handledBy(_ -> {}, readBack -> verdicts.add(readBack.changedField(isTest)))
            .call(() -> ((Codec<Object>) codec).encode(row));
    return verdicts.isEmpty() ? null : verdicts.getFirst();
  }
}
