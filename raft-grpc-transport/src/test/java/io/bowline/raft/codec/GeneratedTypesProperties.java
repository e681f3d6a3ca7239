package io.bowline.raft.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.type.TypeReference;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/** Compiles random types, each with a value that shows every loss that its type allows. */
@Tag("slow")
class GeneratedTypesProperties {
  private static final int TYPES = Integer.getInteger("bowline.types", 100);

  @SuppressWarnings("InlineFormatString") // clearer with a name
  private static final String SOURCE =
      """
      import com.fasterxml.jackson.annotation.*;
      import com.fasterxml.jackson.core.type.TypeReference;
      import java.math.BigDecimal;
      import java.util.*;

      public class Sample%d {
        public static final TypeReference<?> TYPE = new TypeReference<%s>() {};
        public static final Object VALUE = %s;

        static <V> LinkedHashMap<String, V> descending(V value) {
          LinkedHashMap<String, V> map = new LinkedHashMap<>();
          map.put("z", value);
          map.put("a", value);
          return map;
        }
      %s}
      """;

  /** Java source for a type, and for one of its values. */
  private record Sample(String type, String value) {}

  @Property(tries = 1, shrinking = ShrinkingMode.OFF)
  void typeIsRefusedOrReadsBackEqual(@ForAll Random random) throws Exception {
    Path directory = Files.createTempDirectory("generated-types");
    try (var loader =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
      List<Generator> generators = new ArrayList<>();
      List<Path> sources = new ArrayList<>();
      for (int i = 0; i < TYPES; i++) {
        Generator generator = new Generator(random);
        Sample sample = generator.sample(3);
        // At the top level, a subtype loses the type IDs of its type arguments.
        generator.isLossy |= sample.type().matches("Sealed.*Sealed.*");
        generators.add(generator);
        sources.add(
            Files.writeString(
                directory.resolve("Sample" + i + ".java"),
                SOURCE.formatted(i, sample.type(), sample.value(), generator.declarations)));
      }
      compile(sources);

      int refused = 0;
      for (int i = 0; i < TYPES; i++) {
        Class<?> sample = loader.loadClass("Sample" + i);
        String source = Files.readString(sources.get(i));
        if (!isAccepted(sample, source)) {
          assertThat(generators.get(i).isLossy)
              .as("only a lossy type is refused:%n%s", source)
              .isTrue();
          refused++;
        }
      }
      assertThat(refused).isBetween(TYPES / 10, TYPES * 9 / 10);
    } finally {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }

  /** Returns whether {@code stable} accepts the type, and checks each codec that does. */
  @SuppressWarnings("unchecked") // The source pairs the type with its value.
  private static boolean isAccepted(Class<?> sample, String source) throws Exception {
    var type = (TypeReference<Object>) sample.getField("TYPE").get(null);
    Object value = sample.getField("VALUE").get(null);
    boolean isAccepted =
        JsonTypeCheckerTest.problems(() -> JacksonCodec.stable(type).checkType()).isEmpty();
    if (isAccepted) {
      assertReadsBack(JacksonCodec.stable(type), value, source);
    }
    if (JsonTypeCheckerTest.problems(() -> JacksonCodec.of(type).checkType()).isEmpty()) {
      assertReadsBack(JacksonCodec.of(type), value, source);
    }
    return isAccepted;
  }

  /** Unlike equals, the text shows the order of a map. */
  private static void assertReadsBack(JacksonCodec<Object> codec, Object value, String source) {
    assertThat(codec.decode(ByteBuffer.wrap(codec.encode(value))))
        .as("%s", source)
        .hasToString(value.toString());
  }

  private static void compile(List<Path> sources) throws Exception {
    String path = jarOf(JsonInclude.class) + File.pathSeparator + jarOf(TypeReference.class);
    String[] arguments =
        Stream.concat(Stream.of("-proc:none", "-cp", path), sources.stream().map(Path::toString))
            .toArray(String[]::new);
    assertThat(ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, arguments))
        .isZero();
  }

  private static Path jarOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static final class Generator {
    private static final String DECIMAL = "new BigDecimal(\"12345678901234567.890\")";
    private static final List<Sample> EXACT =
        List.of(
            new Sample("BigDecimal", DECIMAL),
            new Sample("Long", "5L"),
            new Sample("Double", "0.1"),
            new Sample("String", "\"text\""),
            new Sample("UUID", "new UUID(1, 2)"),
            new Sample("Thread.State", "Thread.State.NEW"),
            new Sample("java.time.Instant", "java.time.Instant.EPOCH"));
    private static final List<Sample> LOSSY =
        List.of(
            new Sample("Object", DECIMAL),
            new Sample("Number", DECIMAL),
            new Sample("java.io.Serializable", DECIMAL),
            new Sample("Comparable<BigDecimal>", DECIMAL),
            new Sample("List<?>", "List.of(" + DECIMAL + ")"),
            new Sample("Optional<Long>", "Optional.of(5L)"));

    private final Random random;
    private final StringBuilder declarations = new StringBuilder();
    private int names;
    private boolean isLossy;

    Generator(Random random) {
      this.random = random;
    }

    /** Decides whether to make a mistake here. */
    private boolean slips() {
      boolean slips = random.nextInt(8) == 0;
      isLossy |= slips;
      return slips;
    }

    Sample sample(int depth) {
      if (depth == 0) {
        List<Sample> leaves = slips() ? LOSSY : EXACT;
        return leaves.get(random.nextInt(leaves.size()));
      }
      Sample inner = sample(random.nextInt(4) == 0 ? 0 : depth - 1);
      // In the templates, $N is a new name, and $T and $V are the inner type and value.
      List<String> templates =
          switch (random.nextInt(6)) {
            case 0 -> List.of("", "List<$T>", "List.<$T>of($V)");
            case 1 ->
                slips()
                    ? List.of("", "LinkedHashMap<String, $T>", "descending(($T) $V)")
                    : List.of("", "Map<Long, $T>", "Map.<Long, $T>of(7L, $V)");
            case 2 ->
                List.of("record $N($T a, long b, String unset) {}", "$N", "new $N($V, 1, null)");
            case 3 -> List.of("record $N<X>(X a) {}", slips() ? "$N" : "$N<$T>", "new $N<$T>($V)");
            case 4 -> subtypes();
            default -> plainClass();
          };
      String name = (templates.get(0).contains("sealed") ? "Sealed" : "T") + names++;
      List<String> parts =
          templates.stream()
              .map(it ->
                  it.replace("$N", name).replace("$T", inner.type()).replace("$V", inner.value()))
              .toList();
      declarations.append(parts.get(0)).append('\n');
      return new Sample(parts.get(1), parts.get(2));
    }

    private List<String> subtypes() {
      String typeId = slips() ? "" : "@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)";
      String listed = slips() ? "" : ", @JsonSubTypes.Type($NFull.class)";
      return List.of(
          """
          %s @JsonSubTypes({@JsonSubTypes.Type($NEmpty.class)%s}) sealed interface $N<X> {}
          record $NEmpty<X>() implements $N<X> {}
          record $NFull<X>(X a) implements $N<X> {}
          """
              .formatted(typeId, listed),
          "$N<$T>",
          "new $NFull<$T>($V)");
    }

    private List<String> plainClass() {
      boolean isExtended = slips();
      return List.of(
          """
          static %s class $N {
            public $T a;
            %s long b;
            %s public String c = "initial";
            %s
            $N set($T value) { a = value; b = 700; c = null; return this; }
            public String toString() { return getClass() + " " + a + " " + b + " " + c; }
          }
          """
              .formatted(
                  isExtended ? "" : "final",
                  slips() ? "private" : "public",
                  slips() ? "" : "@JsonInclude(JsonInclude.Include.ALWAYS)",
                  slips() ? "public boolean isEmpty() { return false; }" : ""),
          "$N",
          isExtended ? "new $N() {}.set($V)" : "new $N().set($V)");
    }
  }
}
