package io.bowline.raft.codec;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.bowline.raft.threads.HeapReserve;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterator;
import org.jspecify.annotations.Nullable;

/// Compares a state with the copy that was read back from its JSON snapshot.
///
/// `equals` is not enough: it ignores the order of maps and sets, and many classes do not define
/// it. Comparing JSON is not enough either, because it hides whatever the mapper left out. This
/// class therefore walks both object graphs:
///
/// - Arrays, collections and maps are compared by element, and by order if they define one.
/// - Records and beans are compared by field, including private fields.
/// - Other values are compared by `equals`, or by their JSON if they do not define it.
///
/// Equal contents can still react differently to the next command. A collection that would no
/// longer sort or evict is therefore a difference, as is a mutable object that would be restored as
/// two.
///
/// A difference names positions and types but no values, because it is logged. An instance serves
/// one comparison on one thread.
final class StateComparison {
  /// How the instances of one class are compared: by `fields`, unless that is null.
  private record Strategy(@Nullable List<Field> fields, boolean definesEquals) {}

  private final ObjectMapper mapper;
  private final HeapReserve reserve;
  private final Map<Class<?>, Strategy> strategies = new HashMap<>();

  /// Maps the objects compared by field to their copies, so that the walk ends on a cycle.
  private final IdentityHashMap<Object, Object> visited = new IdentityHashMap<>();

  StateComparison(ObjectMapper mapper, HeapReserve reserve) {
    this.mapper = mapper;
    this.reserve = reserve;
  }

  /// Returns the path to the first difference, its cause and a remedy, or null if there is none.
  @SuppressWarnings("ReferenceEquality") // compares identities
  @Nullable String difference(@Nullable Object written, @Nullable Object restored) {
    reserve.require();
    if (written == restored) {
      return null;
    }
    if (written == null || restored == null) {
      return changedValue();
    }
    if (written instanceof JsonNode tree && restored instanceof JsonNode copy) {
      return tree.equals((left, right) -> isSameLeaf(left, right) ? 0 : 1, copy)
          ? null
          : " has a value that JSON changes. Store binary data, objects and exact decimals as text";
    }
    // Different comparators may agree on the present elements, but not on later ones.
    Class<?> sortedBy = comparatorType(written);
    Class<?> copySortedBy = comparatorType(restored);
    if (sortedBy != null && copySortedBy != null && sortedBy != copySortedBy) {
      return " loses its comparator. Write it as a LinkedHashMap or a List, and sort it in restore";
    }
    if (written instanceof PriorityQueue && restored instanceof Deque) {
      return " loses its order of priority. Declare it as a PriorityQueue";
    }
    if (isSorted(written) && !isSorted(restored)) {
      return " is sorted, but would not stay so. Declare its sorted type, or pass a LinkedHashMap, LinkedHashSet or List copy and sort it in restore. Both keep the bytes";
    }
    if (written instanceof LinkedHashMap && losesEviction(written, restored)) {
      return " would lose its access order, or the eviction of its subclass. Pass a plain LinkedHashMap copy, which keeps the bytes, and fill your own map in restore";
    }
    if (written instanceof Map<?, ?> map && restored instanceof Map<?, ?> copy) {
      return compareElements(map.entrySet(), copy.entrySet());
    }
    if (written instanceof Collection<?> elements
        && restored instanceof Collection<?> copy
        && (copy instanceof Set || !(elements instanceof Set))) {
      return compareElements(elements, copy);
    }
    if (written instanceof Map.Entry<?, ?> entry && restored instanceof Map.Entry<?, ?> copy) {
      String key = at(".key", difference(entry.getKey(), copy.getKey()));
      return key != null ? key : at(".value", difference(entry.getValue(), copy.getValue()));
    }
    if (written instanceof Object[] array && restored instanceof Object[] copy) {
      return compareElements(Arrays.asList(array), Arrays.asList(copy));
    }
    if (written instanceof Optional<?> optional && restored instanceof Optional<?> copy) {
      return difference(optional.orElse(null), copy.orElse(null));
    }
    if (written.getClass() != restored.getClass()) {
      return written.equals(restored)
          ? null
          : " is a %s, but is restored as a %s. Declare its exact type, or use @JsonTypeInfo"
              .formatted(written.getClass().getTypeName(), restored.getClass().getTypeName());
    }
    return compareInstances(written, restored);
  }

  /// A tree is read with the smallest type for each number, and converts it on access.
  private static boolean isSameLeaf(JsonNode written, JsonNode restored) {
    return written.equals(restored)
        || (written.isNumber()
            && restored.isNumber()
            && written.asText().equals(restored.asText()));
  }

  private static boolean isSorted(Object value) {
    return comparatorType(value) != null || value instanceof EnumMap || value instanceof EnumSet;
  }

  private static boolean losesEviction(Object written, Object restored) {
    if (written.getClass() != LinkedHashMap.class) {
      return written.getClass() != restored.getClass();
    }
    return hasAccessOrder(written)
        && !(restored instanceof LinkedHashMap && hasAccessOrder(restored));
  }

  /// No method returns this setting, but a clone keeps it.
  @SuppressWarnings("unchecked") // The clone is emptied first.
  private static boolean hasAccessOrder(Object map) {
    var probe = (LinkedHashMap<Integer, Integer>) ((LinkedHashMap<?, ?>) map).clone();
    probe.clear();
    List.of(0, 1, 0).forEach(key -> probe.put(key, key));
    return probe.firstEntry().getKey() == 1;
  }

  /// [RowComparison] and [JsonTypeChecker] decide rejections by this, so it must never change.
  static boolean hasComparator(@Nullable Object value) {
    Class<?> type = value == null ? null : comparatorType(value);
    return type != null && type != Comparator.naturalOrder().getClass();
  }

  /// Returns the class of a sorted collection's comparator, or null for any other value.
  private static @Nullable Class<?> comparatorType(Object value) {
    Comparator<?> comparator;
    switch (value) {
      case SortedMap<?, ?> map -> comparator = map.comparator();
      case SortedSet<?> set -> comparator = set.comparator();
      case PriorityQueue<?> queue -> comparator = queue.comparator();
      default -> {
        return null;
      }
    }
    return (comparator == null ? Comparator.naturalOrder() : comparator).getClass();
  }

  private @Nullable String compareElements(Collection<?> written, Collection<?> restored) {
    if (written.size() != restored.size()) {
      return " has %d elements, but is restored with %d. Check their equals method and annotations"
          .formatted(written.size(), restored.size());
    }
    boolean unordered =
        written instanceof Set && !written.spliterator().hasCharacteristics(Spliterator.ORDERED);
    return unordered ? compareInAnyOrder(written, restored) : compareInOrder(written, restored);
  }

  private @Nullable String compareInOrder(Collection<?> written, Collection<?> restored) {
    Iterator<?> copies = restored.iterator();
    int index = 0;
    for (Object element : written) {
      String difference = difference(element, copies.next());
      if (difference != null) {
        return "[" + index + "]" + difference;
      }
      index++;
    }
    return null;
  }

  /// Pairs the elements by `equals`, and those that remain by their JSON.
  private @Nullable String compareInAnyOrder(Collection<?> written, Collection<?> restored) {
    Map<@Nullable Object, @Nullable Object> copies = new HashMap<>();
    for (Object copy : restored) {
      reserve.require();
      copies.put(keyOf(copy), copy);
    }
    List<@Nullable Object> unpaired = new ArrayList<>();
    for (Object element : written) {
      if (!copies.containsKey(keyOf(element))) {
        unpaired.add(element);
        continue;
      }
      String difference = difference(element, copies.remove(keyOf(element)));
      if (difference != null) {
        return "[*]" + difference;
      }
    }
    return unpaired.size() == copies.size()
        ? compareInOrder(sortedByJson(unpaired), sortedByJson(copies.values()))
        : changedValue();
  }

  private static @Nullable Object keyOf(@Nullable Object element) {
    return element instanceof Map.Entry<?, ?> entry ? entry.getKey() : element;
  }

  private List<?> sortedByJson(Collection<?> elements) {
    record Keyed(ByteBuffer json, @Nullable Object element) {}
    return elements.stream()
        .map(element -> new Keyed(ByteBuffer.wrap(json(keyOf(element))), element))
        .sorted(Comparator.comparing(Keyed::json))
        .map(Keyed::element)
        .toList();
  }

  @SuppressWarnings("ReferenceEquality") // compares identities
  private @Nullable String compareInstances(Object written, Object restored) {
    Strategy strategy = strategies.computeIfAbsent(written.getClass(), this::strategyFor);
    if (strategy.fields() != null) {
      Object earlier = visited.put(written, restored);
      if (earlier == restored) {
        return null;
      }
      if (earlier != null
          && !strategy.fields().stream().allMatch(it -> Modifier.isFinal(it.getModifiers()))) {
        return " is mutable and also stored elsewhere, so it would be restored as two objects. Pass a separate copy for each place, which keeps the bytes, and join them in restore";
      }
      return compareFields(strategy.fields(), written, restored);
    }
    if (strategy.definesEquals()) {
      return Objects.deepEquals(written, restored) ? null : changedValue();
    }
    byte[] json = json(written);
    return json.length > 0 && Arrays.equals(json, json(restored)) ? null : changedValue();
  }

  private @Nullable String compareFields(List<Field> fields, Object written, Object restored) {
    for (Field field : fields) {
      try {
        String difference = difference(field.get(written), field.get(restored));
        if (difference != null && !isCachedHashCode(field, written, restored)) {
          return "." + field.getName() + difference;
        }
      } catch (IllegalAccessException e) {
        throw new IllegalStateException("cannot read " + field + " after making it accessible", e);
      }
    }
    return null;
  }

  /// Whether the field holds a hash code that the copy has not computed yet.
  private static boolean isCachedHashCode(Field field, Object written, Object restored)
      throws IllegalAccessException {
    return field.getType() == int.class
        && field.getInt(restored) == 0
        && field.getInt(written) == written.hashCode()
        && written.equals(restored);
  }

  private Strategy strategyFor(Class<?> type) {
    boolean definesEquals = type.isArray() || definesEquals(type);
    // A class with its own serializer may cache things in fields, so its equals knows better.
    boolean byField = type.isRecord() || !definesEquals || isBean(type);
    return new Strategy(byField ? stateFields(type) : null, definesEquals);
  }

  static boolean definesEquals(Class<?> type) {
    try {
      return type.getMethod("equals", Object.class).getDeclaringClass() != Object.class;
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(type + " has no equals method", e);
    }
  }

  private boolean isBean(Class<?> type) {
    try {
      return mapper.getSerializerProviderInstance().findValueSerializer(type)
          instanceof BeanSerializerBase;
    } catch (JsonMappingException _) {
      return false;
    }
  }

  /// Returns the fields that a snapshot must keep, or null if the class's module hides one.
  private @Nullable List<Field> stateFields(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
      for (Field field : owner.getDeclaredFields()) {
        if (isState(field)) {
          try {
            // Ask through Jackson, because applications open their packages to its module.
            ClassUtil.checkAndFixAccess(field, true);
          } catch (RuntimeException _) {
            return null;
          }
          fields.add(field);
        }
      }
    }
    removeIgnored(mapper, type, fields);
    return fields;
  }

  /// [RowComparison] decides rejections by this, so it must never change.
  static boolean isState(Field field) {
    return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
        && !field.isSynthetic();
  }

  /// Calls a record's accessor, or an annotation's attribute.
  static @Nullable Object invoke(Method accessor, Object target) {
    try {
      ClassUtil.checkAndFixAccess(accessor, false);
      return accessor.invoke(target);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot call " + accessor, e);
    }
  }

  /// Removes the fields that a Jackson annotation leaves out.
  private static void removeIgnored(ObjectMapper mapper, Class<?> type, List<Field> fields) {
    DeserializationConfig config = mapper.getDeserializationConfig();
    BeanDescription bean = config.introspect(mapper.constructType(type));
    // Jackson collects the ignored names while it looks for properties.
    Map<String, String> jsonNames = new HashMap<>();
    bean.findProperties()
        .forEach(property -> jsonNames.put(property.getInternalName(), property.getName()));
    Set<String> ignored = new HashSet<>(bean.getIgnoredPropertyNames());
    Optional.ofNullable(config.getDefaultPropertyIgnorals(type, bean.getClassInfo()))
        .ifPresent(ignorals -> ignored.addAll(ignorals.getIgnored()));
    Optional<Set<String>> included =
        Optional.ofNullable(config.getDefaultPropertyInclusions(type, bean.getClassInfo()))
            .map(JsonIncludeProperties.Value::getIncluded);
    fields.removeIf(field -> {
      String name = jsonNames.getOrDefault(field.getName(), field.getName());
      // Jackson does not list an ignored field that it could not have seen anyway.
      JsonIgnore marker = field.getAnnotation(JsonIgnore.class);
      return ignored.contains(field.getName())
          || (marker != null && marker.value())
          || (included.isPresent() && !included.get().contains(name))
          || isIgnoredType(config, field.getType());
    });
  }

  private static boolean isIgnoredType(DeserializationConfig config, Class<?> type) {
    return Objects.requireNonNullElse(
        config
            .getAnnotationIntrospector()
            .isIgnorableType(config.introspectClassAnnotations(type).getClassInfo()),
        false);
  }

  /// Returns a value's JSON, or an empty array if the mapper cannot write it.
  private byte[] json(@Nullable Object value) {
    try {
      return mapper.writer(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS).writeValueAsBytes(value);
    } catch (JsonProcessingException _) {
      return new byte[0];
    }
  }

  private static @Nullable String at(String path, @Nullable String difference) {
    return difference == null ? null : path + difference;
  }

  private static String changedValue() {
    return " is restored with another value or position. Give every field a getter or mark it"
        + " transient, and declare ordered collections as LinkedHashMap or LinkedHashSet";
  }
}
