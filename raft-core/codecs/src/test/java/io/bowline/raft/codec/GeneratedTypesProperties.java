package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.model.Codec;
import io.bowline.raft.validation.NewRequests;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.Tag;

/// Compiles random types from [TypeGenerator]. If a codec accepts a type, each of its values must
/// fail at its write, or read back equal as a request, a row and a snapshot. So that the codec
/// cannot pass by refusing everything, it may refuse only what the generator marked as doubtful.
///
/// A row's read-back must reject exactly the values that the generated code says it changes. That
/// expectation does not involve Jackson, so a run on each version shows that their verdicts agree.
///
/// For a long run, set `-Dbowline.types` and `-Dbowline.properties.seed`.
@Tag("slow")
class GeneratedTypesProperties {
  private static final int TYPES = Integer.getInteger("bowline.types", 300);
  private static final int VALUES_PER_TYPE = 16;

  private static final Pattern ESCAPED_PAIR = Pattern.compile("\\\\uD[89AB]..\\\\uD[C-F]..");

  private int changedValues;

  @Example
  void typeIsRefusedOrReadsBackEqual() throws Exception {
    Random random = new Random(Long.getLong("bowline.properties.seed", 1));
    Path directory = Files.createTempDirectory("generated-types");
    try (var loader =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
      List<TypeGenerator.Sample> samples = new ArrayList<>();
      List<Path> files = new ArrayList<>();
      files.add(Files.writeString(directory.resolve("Values.java"), TypeGenerator.VALUES));
      for (int i = 0; i < TYPES; i++) {
        samples.add(new TypeGenerator(random).sample(i));
        files.add(
            Files.writeString(directory.resolve("Sample" + i + ".java"), samples.get(i).source()));
      }
      compile(files);

      int refused = 0;
      for (int i = 0; i < TYPES; i++) {
        Class<?> compiled = loader.loadClass("Sample" + i);
        compiled.getField("random").set(null, random);
        refused += check(samples.get(i), compiled) ? 0 : 1;
      }
      assertThat(refused).isBetween(TYPES / 10, TYPES / 2);
      assertThat(changedValues).isGreaterThan(TYPES / 10);
    } finally {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }

  /// Returns whether `stable` accepts the type, and checks each codec that does.
  @SuppressWarnings("unchecked") // The source pairs the type with its values.
  private boolean check(TypeGenerator.Sample sample, Class<?> compiled) throws Exception {
    var type = (TypeReference<Object>) compiled.getField("TYPE").get(null);
    List<String> problems = problems(() -> JacksonCodec.stable(type));
    if (!problems.isEmpty()) {
      assertThat(sample.isDoubtful()).as("%s in%n%s", problems, sample.source()).isTrue();
      return false;
    }
    Supplier<JacksonCodec<Object>> plain = () -> JacksonCodec.of(type);
    for (int i = 0; i < VALUES_PER_TYPE; i++) {
      compiled.getField("isDoubtful").set(null, false);
      Object value = compiled.getMethod("value").invoke(null);
      boolean mayFail = sample.isDoubtful() || compiled.getField("isDoubtful").getBoolean(null);
      boolean isStable = i % 3 != 0 || !problems(plain).isEmpty();
      try {
        assertReadsBack(
            isStable ? JacksonCodec.stable(type) : plain.get(), isStable, value, mayFail);
      } catch (AssertionError | RuntimeException | IOException e) {
        throw new AssertionError(
            "%s (stable=%s) in%n%s".formatted(e, isStable, sample.source()), e);
      }
    }
    return true;
  }

  private static List<String> problems(Supplier<JacksonCodec<Object>> codec) {
    return JsonTypeCheckerTest.problems(() -> codec.get().checkType());
  }

  private void assertReadsBack(
      JacksonCodec<Object> codec, boolean isStable, Object value, boolean mayFail)
      throws Exception {
    boolean isChanged = isChanged(value);
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    if (succeeds(mayFail || isChanged, () -> codec.snapshotOf(value).writeTo(snapshot))) {
      assertSame(
          value,
          codec.read(new ByteArrayInputStream(snapshot.toByteArray())),
          snapshot.toByteArray());
    }
    if (!succeeds(mayFail, () -> codec.encode(value))) {
      return;
    }
    byte[] json = codec.encode(value);
    for (boolean isTest : List.of(false, true)) {
      assertThat(RowComparisonTest.changedField(codec, value, isTest) != null)
          .as("rejection of %s", new String(json, UTF_8))
          .isEqualTo(isChanged);
    }
    if (isChanged) {
      changedValues++;
      return;
    }
    assertSame(value, Codec.withStorageFallback(codec).decode(ByteBuffer.wrap(json)), json);
    // A request that the leader cannot decode is refused. With "of", half a pair in a key may be.
    String withoutPairs = ESCAPED_PAIR.matcher(new String(json, UTF_8)).replaceAll("");
    boolean mayBeRefused = mayFail || (!isStable && withoutPairs.contains("\\uD"));
    if (succeeds(mayBeRefused, () -> NewRequests.decode(codec, ByteBuffer.wrap(json)))) {
      assertSame(value, codec.decode(ByteBuffer.wrap(json)), json);
    }
  }

  /// Returns whether any lossy object in a value says that it is changed.
  private static boolean isChanged(Object value) throws Exception {
    if (value instanceof Callable<?> lossy && (Boolean) lossy.call()) {
      return true;
    }
    Collection<?> parts =
        switch (value) {
          case null -> List.of();
          case Map<?, ?> map -> map.values();
          case Collection<?> all -> all;
          case Optional<?> optional -> optional.stream().toList();
          case Object[] array -> Arrays.asList(array);
          default ->
              value.getClass().getName().startsWith("Sample") && !(value instanceof Enum)
                  ? fieldsOf(value)
                  : List.of();
        };
    for (Object part : parts) {
      if (isChanged(part)) {
        return true;
      }
    }
    return false;
  }

  private interface Write {
    void run() throws Exception;
  }

  private static boolean succeeds(boolean mayFail, Write write) throws Exception {
    try {
      write.run();
      return true;
    } catch (IllegalArgumentException | UncheckedIOException | IOException e) {
      if (!mayFail) {
        throw e;
      }
      return false;
    }
  }

  private static void assertSame(Object written, Object read, byte[] json) {
    assertThat(isSame(written, read))
        .as(() -> "%s reads back from %s as %s".formatted(written, new String(json, UTF_8), read))
        .isTrue();
  }

  /// Unlike equals, this compares the order of every ordered collection, and all fields.
  private static boolean isSame(Object written, Object read) {
    if (written == null || read == null) {
      return written == null && read == null;
    }
    if (!Objects.equals(comparatorOf(written), comparatorOf(read))) {
      return false;
    }
    return switch (written) {
      case Map<?, ?> map ->
          read instanceof Map<?, ?> copy
              && hasSame(map.entrySet(), copy.entrySet(), map instanceof SequencedMap);
      case Map.Entry<?, ?> entry ->
          read instanceof Map.Entry<?, ?> copy
              && isSame(entry.getKey(), copy.getKey())
              && isSame(entry.getValue(), copy.getValue());
      case Collection<?> all ->
          read instanceof Collection<?> copy
              && all instanceof PriorityQueue == copy instanceof PriorityQueue
              && hasSame(all, copy, all instanceof SequencedCollection);
      case Optional<?> optional ->
          read instanceof Optional<?> copy && isSame(optional.orElse(null), copy.orElse(null));
      case Object[] array ->
          read instanceof Object[] copy && hasSame(Arrays.asList(array), Arrays.asList(copy), true);
      case Object _ when written.getClass() != read.getClass() -> false;
      case Number _ -> written.toString().equals(read.toString());
      case Object _
          when written.getClass().getName().startsWith("Sample") && !(written instanceof Enum) ->
          hasSame(fieldsOf(written), fieldsOf(read), true);
      default -> Objects.deepEquals(written, read);
    };
  }

  private static boolean hasSame(Collection<?> written, Collection<?> read, boolean isOrdered) {
    List<Object> unpaired = new ArrayList<>(read);
    for (Object element : written) {
      OptionalInt at =
          IntStream.range(0, isOrdered ? Math.min(1, unpaired.size()) : unpaired.size())
              .filter(i -> isSame(element, unpaired.get(i)))
              .findFirst();
      if (at.isEmpty()) {
        return false;
      }
      unpaired.remove(at.getAsInt());
    }
    return unpaired.isEmpty();
  }

  private static Comparator<?> comparatorOf(Object value) {
    return switch (value) {
      case SortedMap<?, ?> map -> map.comparator();
      case SortedSet<?> set -> set.comparator();
      case PriorityQueue<?> queue -> queue.comparator();
      default -> null;
    };
  }

  private static List<Object> fieldsOf(Object value) {
    List<Object> values = new ArrayList<>();
    for (Class<?> owner = value.getClass(); owner != null; owner = owner.getSuperclass()) {
      for (Field field : owner.getDeclaredFields()) {
        try {
          field.setAccessible(true);
          values.add(field.get(value));
        } catch (IllegalAccessException e) {
          throw new AssertionError(e);
        }
      }
    }
    return values;
  }

  private static void compile(List<Path> sources) throws Exception {
    String path =
        String.join(
            File.pathSeparator,
            jarOf(JsonInclude.class),
            jarOf(TypeReference.class),
            jarOf(JsonNode.class));
    String[] arguments =
        Stream.concat(Stream.of("-proc:none", "-cp", path), sources.stream().map(Path::toString))
            .toArray(String[]::new);
    assertThat(ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, arguments))
        .isZero();
  }

  private static String jarOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
  }
}
