package io.bowline.raft.codec;

import static java.util.Map.entry;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonIgnore;
import io.bowline.raft.TimerMap;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/// Lists the types of the JDK and the annotations of Jackson that are known to read back unchanged.
/// Whatever a later JDK or Jackson adds is refused until it is listed here, in
/// docs/guide/codecs.md, and among the parts of `GeneratedTypesProperties`.
final class AcceptedJson {
  /// Accepted as values and as keys, as are enums and the types of [JavaTimeJson].
  private static final Set<Class<?>> SCALARS =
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
          BigDecimal.class,
          UUID.class,
          URI.class,
          Currency.class,
          Locale.class,
          Date.class);

  /// Holds names, because the module java.sql may be absent.
  private static final Set<String> OTHER_VALUES =
      Set.of(
          "java.lang.Void",
          "java.sql.Date",
          "java.util.concurrent.atomic.AtomicBoolean",
          "java.util.concurrent.atomic.AtomicInteger",
          "java.util.concurrent.atomic.AtomicLong");

  private static final Set<Class<?>> CONTAINERS =
      Set.of(
          Optional.class,
          Collection.class,
          SequencedCollection.class,
          List.class,
          ArrayList.class,
          LinkedList.class,
          CopyOnWriteArrayList.class,
          Queue.class,
          Deque.class,
          ArrayDeque.class,
          PriorityQueue.class,
          Set.class,
          HashSet.class,
          SequencedSet.class,
          LinkedHashSet.class,
          SortedSet.class,
          NavigableSet.class,
          TreeSet.class,
          ConcurrentSkipListSet.class,
          EnumSet.class,
          Map.class,
          HashMap.class,
          ConcurrentMap.class,
          ConcurrentHashMap.class,
          SortedMap.class,
          NavigableMap.class,
          TreeMap.class,
          ConcurrentNavigableMap.class,
          ConcurrentSkipListMap.class,
          EnumMap.class);

  /// Only a snapshot keeps the order of these maps, because every other use sorts the keys.
  private static final Set<Class<?>> SNAPSHOT_MAPS =
      Set.of(SequencedMap.class, LinkedHashMap.class, TimerMap.class);

  /// The attributes that each annotation may set. An entry with "=" accepts only that value. An
  /// attribute may always have its default.
  private static final Map<String, String> ANNOTATIONS =
      Map.ofEntries(
          entry("EnumNaming", "value"),
          entry("JsonAlias", "value"),
          entry(
              "JsonAutoDetect",
              "creatorVisibility fieldVisibility getterVisibility isGetterVisibility setterVisibility"),
          entry("JsonClassDescription", "value"),
          entry("JsonCreator", "mode"),
          entry(
              "JsonDeserialize",
              "as builder contentAs contentConverter contentUsing converter keyAs keyUsing using"),
          entry("JsonEnumDefaultValue", ""),
          entry("JsonFormat", "locale pattern timezone shape=ARRAY shape=NUMBER shape=STRING"),
          entry("JsonGetter", "value"),
          entry("JsonIgnoreProperties", "allowGetters value"),
          entry("JsonInclude", "value=NON_ABSENT value=NON_NULL value=USE_DEFAULTS"),
          entry("JsonKey", ""),
          entry("JsonNaming", "value"),
          entry("JsonPOJOBuilder", "buildMethodName withPrefix"),
          entry("JsonProperty", "access=READ_WRITE defaultValue index isRequired required value"),
          entry("JsonPropertyDescription", "value"),
          entry("JsonPropertyOrder", "alphabetic value"),
          entry("JsonRootName", "value"),
          entry("JsonSerialize", "contentConverter contentUsing converter keyUsing using"),
          entry("JsonSetter", "value"),
          entry("JsonSubTypes", "failOnRepeatedNames value"),
          entry(
              "JsonTypeInfo",
              "defaultImpl property include=EXISTING_PROPERTY include=WRAPPER_ARRAY include=WRAPPER_OBJECT use=CLASS use=DEDUCTION use=MINIMAL_CLASS use=NAME use=NONE use=SIMPLE_NAME"),
          entry("JsonTypeName", "value"),
          entry("JsonValue", ""),
          entry("JsonView", "value"));

  private static final Set<String> ANNOTATION_PACKAGES =
      Set.of("com.fasterxml.jackson.annotation", "com.fasterxml.jackson.databind.annotation");

  private AcceptedJson() {}

  /// Returns whether a class must be on a list, because the JDK or Jackson defines it.
  static boolean isBuiltIn(Class<?> type) {
    return Stream.of("java.", "javax.", "jdk.", "com.fasterxml.jackson.", "tools.jackson.")
        .anyMatch((type.getPackageName() + ".")::startsWith);
  }

  static boolean isKey(Class<?> type) {
    return SCALARS.contains(type) || JavaTimeJson.supports(type) || type.isEnum();
  }

  static boolean isValue(Class<?> type) {
    return type.isPrimitive() || isKey(type) || OTHER_VALUES.contains(type.getName());
  }

  /// Also accepts the application's subclass of a listed collection, if it adds no state.
  static boolean isContainer(Class<?> type) {
    return type.isArray()
        || CONTAINERS.contains(type)
        || (!isBuiltIn(type)
            && type.getSuperclass() != null
            && Stream.of(type.getDeclaredFields()).noneMatch(StateComparison::isState)
            && isContainer(type.getSuperclass()));
  }

  static boolean isSnapshotMap(Class<?> type) {
    return SNAPSHOT_MAPS.contains(type);
  }

  /// Describes each annotation of Jackson, or attribute of one, that is not on the list.
  static List<String> refusedAnnotations(AnnotatedElement element) {
    // Only a field holds state. If an ignored method hides one, that field is found not stored.
    boolean holdsState = element instanceof Field field && StateComparison.isState(field);
    List<String> refused = new ArrayList<>();
    for (Annotation annotation : element.getDeclaredAnnotations()) {
      Class<? extends Annotation> type = annotation.annotationType();
      if (type.isAnnotationPresent(JacksonAnnotationsInside.class)) {
        refused.addAll(refusedAnnotations(type));
      } else if (ANNOTATION_PACKAGES.contains(type.getPackageName())
          && type != JacksonAnnotationsInside.class
          && (type != JsonIgnore.class || holdsState)) {
        addIfRefused(annotation, refused);
      }
    }
    return refused;
  }

  private static void addIfRefused(Annotation annotation, List<String> refused) {
    String name = annotation.annotationType().getSimpleName();
    String attributes = ANNOTATIONS.get(name);
    if (attributes == null) {
      refused.add("@" + name);
      return;
    }
    List<String> accepted = List.of(attributes.split(" "));
    for (Method attribute : annotation.annotationType().getDeclaredMethods()) {
      Object value = StateComparison.invoke(attribute, annotation);
      String setting =
          attribute.getName()
              + "="
              + (value instanceof Object[] all ? Arrays.toString(all) : value);
      if (!Objects.deepEquals(value, attribute.getDefaultValue())
          && !accepted.contains(attribute.getName())
          && !accepted.contains(setting)) {
        refused.add("@" + name + "(" + setting + ")");
      }
    }
  }
}
