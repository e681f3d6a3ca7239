package io.bowline.raft.codec;

import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Compares a row with the copy that was decoded from its JSON.
///
/// **The verdict is a stored format of feature level 5,** because it decides whether every replica
/// rejects a command. docs/design/formats.md#the-verdict-on-a-json-row specifies it. Changing the
/// verdict on any value needs a new feature level.
///
/// Each side is reduced to an *image*: a tree of the JDK's lists, maps and values, in which an
/// unordered collection is a multiset. The row passes if the two images are equal. The verdict
/// therefore depends on no `equals` or `hashCode` of the application, on no iteration order of a
/// set or a map, and on no JSON text. A shortage of heap or stack is an [Error], never a verdict.
/// Most rows pass [#matches], which reaches the same verdict without building whole images.
///
/// An instance serves one comparison on one thread.
final class RowComparison {
  /// Ends a cycle that a getter hides. Jackson writes at most 1,000 levels.
  private static final int MAX_DEPTH = 1_000;

  /// Jackson overflows a default stack from about 600 levels, which would halt every replica.
  private static final int MAX_JSON_DEPTH = 256;

  /// The classes whose instances are their own images. [AcceptedJson] may grow, but this may not.
  private static final Set<Class<?>> VALUES =
      Set.of(
          String.class,
          Boolean.class,
          Character.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          BigInteger.class,
          UUID.class,
          URI.class,
          Currency.class,
          Locale.class,
          Duration.class,
          Instant.class,
          LocalDate.class,
          LocalDateTime.class,
          LocalTime.class,
          MonthDay.class,
          OffsetDateTime.class,
          OffsetTime.class,
          Period.class,
          Year.class,
          YearMonth.class,
          ZonedDateTime.class);

  private enum Kind {
    SEQUENCE,
    SET,
    PRIORITY_QUEUE
  }

  /// The image of every object that is not compared.
  private static final Object OPAQUE = new Object();

  private record Part(String name, Class<?> declared, Function<Object, @Nullable Object> getter) {}

  /// The compared parts of one of the application's classes. Immutable. An image starts with its
  /// layout, whose identity stands for the class.
  static final class Layout {
    private final List<Part> parts = new ArrayList<>();

    /// The fields that the class's module hides. Reading one of them is an [Error].
    final List<String> hiddenFields = new ArrayList<>();

    /// False if the class may have state outside its parts, which only a test compares.
    private final boolean isComplete;

    private Layout(boolean isComplete) {
      this.isComplete = isComplete;
    }

    /// For a record or a class whose fields are all stored.
    static Layout ofFields(Class<?> type) {
      Layout layout = new Layout(true);
      stateFields(type).forEach(layout::add);
      return layout;
    }

    /// For a class that is stored as one value, or as a key. A field that is not final may be a
    /// cache that only some replicas have filled, so such a class has only its `@JsonValue`.
    static Layout ofValue(Class<?> type, @Nullable AnnotatedMember jsonValue) {
      if (stateFields(type).stream().allMatch(it -> Modifier.isFinal(it.getModifiers()))) {
        return ofFields(type);
      }
      Layout layout = empty();
      if (jsonValue != null) {
        String name = type.getSimpleName() + "." + jsonValue.getName();
        layout.parts.add(new Part(name, jsonValue.getRawType(), jsonValue::getValue));
      }
      return layout;
    }

    /// For a class with its own serializer.
    static Layout empty() {
      return new Layout(false);
    }

    private static List<Field> stateFields(Class<?> type) {
      return ClassUtil.findRawSuperTypes(type, null, true).stream()
          .filter(owner -> !AcceptedJson.isBuiltIn(owner))
          .flatMap(owner -> Arrays.stream(owner.getDeclaredFields()))
          .filter(StateComparison::isState)
          .toList();
    }

    private void add(Field field) {
      String name = field.getDeclaringClass().getSimpleName() + "." + field.getName();
      try {
        // Ask through Jackson, because applications open their packages to its module.
        ClassUtil.checkAndFixAccess(field, true);
      } catch (RuntimeException _) {
        hiddenFields.add(name);
      }
      parts.add(new Part(name, field.getType(), owner -> read(field, owner)));
    }

    private static @Nullable Object read(Field field, Object owner) {
      try {
        return field.get(owner);
      } catch (IllegalAccessException e) {
        throw new LinkageError("open the package of " + field + " to Jackson's module", e);
      }
    }
  }

  /// An array of primitives, or an object that a test compares by its own `equals`.
  private record Leaf(Object value) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Leaf leaf && Objects.deepEquals(value, leaf.value);
    }

    @Override
    public int hashCode() {
      return value.getClass().isArray() ? Arrays.deepHashCode(new Object[] {value}) : 0;
    }
  }

  private final Map<Class<?>, Layout> layouts;

  /// Null unless this is a test's second pass, which also looks inside opaque objects.
  private @Nullable Map<Class<?>, Layout> testLayouts;

  private boolean hasSkippedState;

  /// @param layouts the classes that [JsonTypeChecker] reaches from the row's type
  RowComparison(Map<Class<?>, Layout> layouts) {
    this.layouts = layouts;
  }

  /// Throws [IllegalArgumentException] if the JSON nests too deeply to be decoded safely. It counts
  /// brackets itself, because a parser would cost as much as the decoding.
  static void requireShallow(byte[] json) {
    int depth = 0;
    boolean isInString = false;
    for (int i = 0; i < json.length; i++) {
      switch (json[i]) {
        case '\\' -> i++;
        case '"' -> isInString = !isInString;
        case '[', '{' -> depth += isInString ? 0 : 1;
        case ']', '}' -> depth -= isInString ? 0 : 1;
        default -> {}
      }
      if (depth > MAX_JSON_DEPTH) {
        throw new IllegalArgumentException(
            "its JSON nests over " + MAX_JSON_DEPTH + " levels deep: store the parts as rows");
      }
    }
  }

  /// Returns the name of a field that differs, or null if the row passes.
  ///
  /// @param isTest whether to also compare what the replicated verdict leaves out
  /// @throws IllegalArgumentException if a side is nested too deeply
  @Nullable String changedField(Object written, Object copy, Class<?> declared, boolean isTest) {
    String field = compare(written, copy, declared);
    if (field == null && isTest && hasSkippedState) {
      testLayouts = new HashMap<>();
      return compare(written, copy, declared);
    }
    return field;
  }

  private @Nullable String compare(Object written, Object copy, Class<?> declared) {
    if (matches(written, copy, declared, 0)) {
      return null;
    }
    Object before = image(written, declared, 0);
    Object after = image(copy, declared, 0);
    return Objects.equals(before, after) ? null : locate(before, after, "the value");
  }

  /// Returns true only if the two images are equal, and false if in doubt. It walks both sides
  /// together, because the images of a large row need several times as much heap as the row.
  private boolean matches(
      @Nullable Object one, @Nullable Object other, Class<?> declared, int depth) {
    if (one == null || other == null || VALUES.contains(one.getClass())) {
      return Objects.equals(one, other);
    }
    if (depth > MAX_DEPTH) {
      return false;
    }
    Layout layout = layouts.get(one.getClass());
    if (layout != null && layout.isComplete && one.getClass() == other.getClass()) {
      for (Part part : layout.parts) {
        Function<Object, @Nullable Object> getter = part.getter();
        if (!matches(getter.apply(one), getter.apply(other), part.declared(), depth + 1)) {
          return false;
        }
      }
      return true;
    }
    if (layout == null
        && !layouts.containsKey(other.getClass())
        && StateComparison.hasComparator(one) == StateComparison.hasComparator(other)) {
      if (one instanceof Collection<?> all && other instanceof Collection<?> copy) {
        if (kindOf(all) == kindOf(copy) && matchInOrder(all, copy, depth)) {
          return true;
        }
      } else if (one instanceof Map<?, ?> map && other instanceof Map<?, ?> copy) {
        return matchInOrder(map.keySet(), copy.keySet(), depth)
            ? matchInOrder(map.values(), copy.values(), depth)
            : !isOrdered(map, declared) && matchByKey(map, copy, depth);
      } else if (one instanceof Optional<?> optional && other instanceof Optional<?> copy) {
        return matches(optional.orElse(null), copy.orElse(null), Object.class, depth);
      }
    }
    return Objects.equals(image(one, declared, depth), image(other, declared, depth));
  }

  private boolean matchInOrder(Collection<?> all, Collection<?> copy, int depth) {
    Iterator<?> others = copy.iterator();
    for (Object element : all) {
      if (!others.hasNext() || !matches(element, others.next(), Object.class, depth + 1)) {
        return false;
      }
    }
    return !others.hasNext();
  }

  private boolean matchByKey(Map<?, ?> map, Map<?, ?> copy, int depth) {
    Map<@Nullable Object, @Nullable Object> unpaired = HashMap.newHashMap(copy.size());
    copy.forEach((key, value) -> unpaired.put(image(key, Object.class, depth + 1), value));
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      Object key = image(entry.getKey(), Object.class, depth + 1);
      if (!unpaired.containsKey(key)
          || !matches(entry.getValue(), unpaired.remove(key), Object.class, depth + 1)) {
        return false;
      }
    }
    return map.size() == copy.size();
  }

  /// @param declared the type of the field that holds the value, or `Object` for an element
  private @Nullable Object image(@Nullable Object value, Class<?> declared, int depth) {
    if (value == null || VALUES.contains(value.getClass())) {
      return value;
    }
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException("its fields form a cycle, or nest over 1,000 levels deep");
    }
    // This method recurses, so it avoids a switch, whose frame would be several times as large.
    Layout layout = layouts.get(value.getClass());
    if (layout != null) {
      return layout.isComplete ? fields(value, layout, depth) : partial(value, layout, depth);
    } else if (value instanceof Collection<?> all) {
      return elements(all, declared, depth);
    } else if (value instanceof Map<?, ?> map) {
      return entries(map, declared, depth);
    } else if (value instanceof Object[] array) {
      return elements(Arrays.asList(array), List.class, depth);
    } else if (value instanceof Optional<?> optional) {
      return Optional.ofNullable(image(optional.orElse(null), Object.class, depth));
    }
    Object image = otherValue(value);
    return image != null ? image : partial(value, null, depth);
  }

  /// Returns null for an unknown class, including a subclass of one of the JDK's values.
  @SuppressWarnings("JavaUtilDate") // The application chose that type.
  private static @Nullable Object otherValue(Object value) {
    Class<?> type = value.getClass();
    return switch (value) {
      case Enum<?> _, ZoneId _ -> value;
      case BigDecimal decimal when type == BigDecimal.class -> decimal.stripTrailingZeros();
      case Date date when type == Date.class || type.getName().equals("java.sql.Date") ->
          List.of(type, date.getTime());
      case AtomicBoolean flag when type == AtomicBoolean.class -> List.of(type, flag.get());
      case AtomicInteger number when type == AtomicInteger.class -> List.of(type, number.get());
      case AtomicLong number when type == AtomicLong.class -> List.of(type, number.get());
      default -> type.isArray() ? new Leaf(value) : null;
    };
  }

  private Object fields(Object value, Layout layout, int depth) {
    List<@Nullable Object> image = new ArrayList<>(layout.parts.size() + 1);
    image.add(layout);
    for (Part part : layout.parts) {
      image.add(image(part.getter().apply(value), part.declared(), depth + 1));
    }
    return image;
  }

  /// Returns the image of an object whose fields are not known to be its state.
  private Object partial(Object value, @Nullable Layout layout, int depth) {
    if (testLayouts == null) {
      hasSkippedState = true;
      return layout == null ? OPAQUE : fields(value, layout, depth);
    }
    Class<?> type = value.getClass();
    if (!type.isRecord() && StateComparison.definesEquals(type)) {
      return new Leaf(value);
    }
    Layout all = testLayouts.computeIfAbsent(type, Layout::ofFields);
    return all.hiddenFields.isEmpty() ? fields(value, all, depth) : OPAQUE;
  }

  private static Kind kindOf(Collection<?> all) {
    return all instanceof Set
        ? Kind.SET
        : all instanceof PriorityQueue ? Kind.PRIORITY_QUEUE : Kind.SEQUENCE;
  }

  private static boolean isOrdered(Map<?, ?> map, Class<?> declared) {
    return StateComparison.hasComparator(map) || SequencedMap.class.isAssignableFrom(declared);
  }

  private Object elements(Collection<?> all, Class<?> declared, int depth) {
    Kind kind = kindOf(all);
    boolean hasComparator = StateComparison.hasComparator(all);
    boolean promisesOrder =
        SequencedCollection.class.isAssignableFrom(declared) || declared == Queue.class;
    boolean isOrdered =
        switch (kind) {
          case SET -> promisesOrder || hasComparator;
          case SEQUENCE -> promisesOrder || !Collection.class.isAssignableFrom(declared);
          case PRIORITY_QUEUE -> false;
        };
    List<@Nullable Object> images = new ArrayList<>(all.size());
    for (Object element : all) {
      images.add(image(element, Object.class, depth + 1));
    }
    if (isOrdered) {
      return List.of(kind, hasComparator, images);
    }
    Map<@Nullable Object, Integer> counts = HashMap.newHashMap(images.size());
    images.forEach(image -> counts.merge(image, 1, Integer::sum));
    return List.of(kind, hasComparator, counts);
  }

  private Object entries(Map<?, ?> map, Class<?> declared, int depth) {
    boolean hasComparator = StateComparison.hasComparator(map);
    boolean isOrdered = isOrdered(map, declared);
    List<@Nullable Object> order = new ArrayList<>();
    // Several keys can have one image, so each image has a multiset of values.
    Map<@Nullable Object, Map<@Nullable Object, Integer>> values = HashMap.newHashMap(map.size());
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      Object key = image(entry.getKey(), Object.class, depth + 1);
      Object value = image(entry.getValue(), Object.class, depth + 1);
      values.computeIfAbsent(key, _ -> HashMap.newHashMap(1)).merge(value, 1, Integer::sum);
      if (isOrdered) {
        order.add(key);
      }
    }
    return List.of(Map.class, hasComparator, order, values);
  }

  /// Returns the innermost field that is certain to differ. Only messages use it.
  private static String locate(@Nullable Object before, @Nullable Object after, String field) {
    if (before instanceof Optional<?> one && after instanceof Optional<?> other) {
      return locate(one.orElse(null), other.orElse(null), field);
    }
    if (before instanceof List<?> one && after instanceof List<?> other) {
      for (int i = 0; one.size() == other.size() && i < one.size(); i++) {
        if (!Objects.equals(one.get(i), other.get(i))) {
          return locate(
              one.get(i),
              other.get(i),
              i > 0 && one.getFirst() instanceof Layout it ? it.parts.get(i - 1).name() : field);
        }
      }
    }
    if (before instanceof Map<?, ?> one && after instanceof Map<?, ?> other) {
      for (Map.Entry<?, ?> entry : one.entrySet()) {
        Object paired = other.get(entry.getKey());
        if (paired != null && !paired.equals(entry.getValue())) {
          return locate(entry.getValue(), paired, field);
        }
      }
      if (one.size() == 1 && other.size() == 1) {
        return locate(one.keySet().iterator().next(), other.keySet().iterator().next(), field);
      }
    }
    return field;
  }
}
