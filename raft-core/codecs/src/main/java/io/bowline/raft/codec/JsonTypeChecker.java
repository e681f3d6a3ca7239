package io.bowline.raft.codec;

import static io.bowline.raft.codec.ImplicitAnnotations.isAnySet;
import static io.bowline.raft.codec.PermittedSubtypeHandler.isNamed;
import static io.bowline.raft.codec.ValueCheck.NONE;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.type.ResolvedRecursiveType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.bowline.raft.StateMachine;
import io.bowline.raft.codec.RowComparison.Layout;
import io.bowline.raft.validation.DeferredChecks;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Refuses a type unless its values are known to read back unchanged. It follows the declared types
/// of the application's properties, their elements and their subtypes. Every other type, and every
/// annotation of Jackson, must be in [AcceptedJson]. The application's own serializers,
/// deserializers and constructors are trusted here, because only [RowComparison] can see what they
/// do to a value.
///
/// Some accepted types have values that would still change. Each step of the search therefore
/// returns the [ValueCheck] that finds those in its part of a value.
///
/// **Two results are stored formats.** The texts of the value checks, with the names in them, are
/// the reasons of rejections below feature level 5. The classes that get a [Layout] decide
/// rejections from that level on.
///
/// In a static initializer, the check skips the fields of subtypes, initial values and decoding,
/// because checking those initializes the application's classes. The whole check then becomes one
/// of the [DeferredChecks].
///
/// A [Check] is thread-safe. An instance of this class serves one pass on one thread.
final class JsonTypeChecker {
  /// Bounds the search, because a generic type can refer to ever larger forms of itself.
  private static final int MAX_TYPES = 1_000;

  /// Jackson reads the text of a `Date` only in these years.
  private static final long MIN_DATE_MILLIS = Instant.parse("0001-01-01T00:00:00Z").toEpochMilli();

  private static final long MAX_DATE_MILLIS =
      Instant.parse("9999-12-31T23:59:59.999Z").toEpochMilli();

  private static final Map<String, String> REPLACEMENTS =
      Map.of(
          "java.sql.Time",
          "LocalTime",
          "java.sql.Timestamp",
          "Instant",
          "java.util.Calendar",
          "OffsetDateTime");

  /// Has entries only for the types that the program's source passes to a codec.
  private static final Map<Check, WriteChecks> PASSED = new ConcurrentHashMap<>();

  /// What each write of a type needs: the check of its values, and the layouts of its classes.
  record WriteChecks(ValueCheck values, Map<Class<?>, Layout> layouts) {}

  /// The whole check of one type.
  ///
  /// @param reorders whether to refuse the maps and sets whose order only a snapshot keeps
  /// @param hashedSets the declared types that the codec decodes, and writes, in hash order
  record Check(ObjectMapper mapper, JavaType type, boolean reorders, Set<Class<?>> hashedSets)
      implements Runnable {
    /// Runs as much of the check as is safe on this thread, and defers the rest.
    Check require() {
      if (PASSED.containsKey(this)) {
        return this;
      }
      if (DeferredChecks.isInStaticInitializer()) {
        var _ = new JsonTypeChecker(this, false).checkOrThrow();
        DeferredChecks.add(this);
      } else {
        run();
      }
      return this;
    }

    @Override
    public void run() {
      PASSED.put(this, new JsonTypeChecker(this, true).checkOrThrow());
    }

    /// Returns null in a static initializer. Never refuses the type, because a command may be the
    /// first to use a constant whose check is still deferred.
    @Nullable WriteChecks writeChecks() {
      WriteChecks known = PASSED.get(this);
      return known != null || DeferredChecks.isInStaticInitializer()
          ? known
          : new JsonTypeChecker(this, true).checkRoot();
    }
  }

  private final Check subject;
  private final ObjectMapper mapper;
  private final SerializationConfig config;
  private final boolean mayInitializeClasses;
  private final Map<JavaType, ValueCheck> visited = new HashMap<>();
  private final Map<Class<?>, Layout> layouts = new HashMap<>();
  private final Set<String> problems = new LinkedHashSet<>();

  private JsonTypeChecker(Check subject, boolean mayInitializeClasses) {
    this.subject = subject;
    this.mapper = subject.mapper();
    this.config = mapper.getSerializationConfig();
    this.mayInitializeClasses = mayInitializeClasses;
  }

  private WriteChecks checkRoot() {
    return new WriteChecks(check(subject.type(), null), layouts);
  }

  private WriteChecks checkOrThrow() {
    WriteChecks checks = checkRoot();
    // At the top level, Jackson writes a subtype without its type arguments.
    if (typeInfo(subject.type(), null) != null && hasArgumentWithTypeId(subject.type())) {
      refuse(
          null, "would be written without the type IDs of its type arguments. Wrap it in a record");
    }
    if (problems.isEmpty()) {
      return checks;
    }
    String message =
        "JacksonCodec cannot store %s faithfully:\n- %s\nThese remedies can change the bytes. If rows, replies or snapshots of this type exist, take the steps in docs/guide/codecs.md#refused-types"
            .formatted(subject.type().toCanonical(), String.join("\n- ", problems));
    // A handler or its service may turn an exception into a rejection. A member of an earlier
    // release would apply that command, so this node must halt instead.
    if (isApplyingCommand()) {
      throw new AssertionError(message);
    }
    throw new IllegalArgumentException(message);
  }

  private static boolean isApplyingCommand() {
    return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
        .walk(frames ->
            frames.anyMatch(frame ->
                frame.getMethodName().equals("apply")
                    && StateMachine.class.isAssignableFrom(frame.getDeclaringClass())));
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not among the dependencies.
  private void refuse(@Nullable BeanPropertyWriter field, String problem, Object... arguments) {
    problems.add(nameOf(field) + " " + problem.formatted(arguments));
  }

  private void refuseType(@Nullable BeanPropertyWriter field, JavaType type) {
    String name = type.getRawClass().getName();
    if (type.isTypeOrSuperTypeOf(Number.class)) {
      refuse(
          field,
          "is a %s, so it has no exact type. Declare the type, and pass a generic type as a TypeReference",
          name);
    } else {
      refuse(
          field,
          "is a %s, which is not known to read back. Use %s",
          name,
          REPLACEMENTS.getOrDefault(name, "a type from docs/guide/codecs.md#accepted-types"));
    }
  }

  /// Checks a type that occurs in a field, or at the top level if `field` is null.
  private ValueCheck check(JavaType type, @Nullable BeanPropertyWriter field) {
    if (type instanceof ResolvedRecursiveType) {
      return NONE;
    }
    try {
      Class<?> raw = type.getRawClass();
      if (type.isEnumType()) {
        checkEnum(type, field, false);
        return NONE;
      } else if (AcceptedJson.isValue(raw)) {
        return checkScalar(type, field, false);
      } else if (!AcceptedJson.isBuiltIn(raw) && !type.isArrayType()) {
        return checkOwnClass(type, field);
      } else if (type.hasContentType()) {
        return checkContainer(type, field);
      }
      JsonTypeInfo.Value info = typeInfo(type, field);
      if (info != null) {
        return checkSubtypes(type, info, field);
      } else if (!hasOwnReader(field)) {
        refuseType(field, type);
      }
    } catch (OutOfMemoryError e) {
      throw e;
    } catch (JsonMappingException | RuntimeException | Error e) {
      // The static initializer of an application's class can throw any Error.
      refuse(field, "cannot be examined: %s", e);
    }
    return NONE;
  }

  // ---- scalars

  @SuppressWarnings("JavaUtilDate") // The application chose that type.
  private ValueCheck checkScalar(JavaType type, @Nullable BeanPropertyWriter field, boolean isKey) {
    JsonFormat.Value format =
        JsonFormat.Value.from(isKey ? null : annotation(field, JsonFormat.class));
    boolean isText = isKey || format.getShape() == JsonFormat.Shape.STRING;
    Class<?> raw = type.getRawClass();
    if (isText
        && !isKey
        && Set.of(double.class, Double.class, float.class, Float.class).contains(raw)) {
      refuse(field, "has @JsonFormat(shape=STRING), whose digits depend on the JDK. Delete it");
    } else if (type.isTypeOrSubTypeOf(Date.class)) {
      if (format.hasPattern()
          || format.hasLocale()
          || format.hasTimeZone()
          || (isText && raw != Date.class)) {
        refuse(
            field,
            "is a Date with a @JsonFormat that can drop a part of it. Use a type of java.time");
      }
      return report(
          field,
          "is a Date that would change, such as a java.sql.Timestamp. Use Instant",
          value ->
              value instanceof Date date
                  && (!AcceptedJson.isValue(date.getClass())
                      || (isText
                          && (date.getTime() < MIN_DATE_MILLIS
                              || date.getTime() > MAX_DATE_MILLIS))));
    } else if (raw == Locale.class) {
      return report(
          field,
          "is a Locale that would read back as another. Store its language tag",
          value -> value != null && !value.equals(mapper.convertValue(value.toString(), raw)));
    }
    return NONE;
  }

  private void checkEnum(JavaType type, @Nullable BeanPropertyWriter field, boolean isKey) {
    checkAnnotations(type, field);
    if (!mayInitializeClasses || hasOwnReader(field)) {
      return;
    }
    JavaType stored =
        isKey
            ? mapper
                .getTypeFactory()
                .constructMapType(Map.class, type, mapper.constructType(String.class))
            : type;
    for (Object constant : type.getRawClass().getEnumConstants()) {
      Object value = isKey ? Map.of(constant, "") : constant;
      try {
        if (!value.equals(
            mapper.readValue(mapper.writerFor(stored).writeValueAsString(value), stored))) {
          refuse(field, "would read %s back as another constant. Give each its own JSON", constant);
        }
      } catch (IOException _) {
        refuseUndecodable(
            field, type.getRawClass().getName() + " needs a @JsonCreator that reads its JSON");
      }
    }
  }

  // ---- arrays, collections, maps and optionals

  private ValueCheck checkContainer(JavaType type, @Nullable BeanPropertyWriter field)
      throws JsonMappingException {
    Class<?> raw = type.getRawClass();
    JavaType content = type.getContentType();
    if (AcceptedJson.isSnapshotMap(raw)) {
      if (subject.reorders()) {
        refuse(
            field,
            "is a %s, which would read back sorted by key. Declare a Map if the order does not matter, and otherwise a List",
            raw.getSimpleName());
      }
    } else if (!AcceptedJson.isContainer(raw) && !hasOwnReader(field)) {
      refuseType(field, type);
      return NONE;
    }
    // A field's container is decoded with its owner, whose annotations can change how it is read.
    if (field == null) {
      checkDecodable(type, null, List.of());
    }
    ValueCheck values = check(content, field).ofElements();
    if (raw == Optional.class) {
      if (content.hasRawClass(Optional.class)) {
        refuse(field, "nests one Optional in another, which JSON cannot show. Wrap it in a record");
      }
      return values.and(
          ValueCheck.refusing(Objects::isNull, nameOf(field) + " is null. Use Optional.empty()"));
    }
    return values
        .and(checkOrder(type, field))
        .and(type.isMapLikeType() ? checkKeys(type, field) : NONE);
  }

  private ValueCheck checkOrder(JavaType type, @Nullable BeanPropertyWriter field) {
    JsonDeserialize how = annotation(field, JsonDeserialize.class);
    Class<?> raw = type.getRawClass();
    // The application's own class or deserializer can supply a comparator.
    if (!AcceptedJson.isBuiltIn(raw)
        || (how != null && isAnySet(how.as(), how.using(), how.converter()))) {
      return NONE;
    }
    JavaType element = type.isMapLikeType() ? type.getKeyType() : type.getContentType();
    if (subject.reorders()
        && subject.hashedSets().contains(raw)
        && !hashesAlike(element, field, new HashSet<>())) {
      refuse(
          field,
          "is a %s of %s, which each JVM would decode in its own order. Declare a Set, and use stable or withStableDecoding()",
          raw.getSimpleName(),
          element.getRawClass().getSimpleName());
    }
    boolean isSorted =
        Stream.of(SortedMap.class, SortedSet.class, PriorityQueue.class)
            .anyMatch(type::isTypeOrSubTypeOf);
    if (isSorted && !element.isTypeOrSubTypeOf(Comparable.class)) {
      refuse(
          field,
          "is sorted, but %s is not Comparable. Use a Map or a List",
          element.getRawClass().getName());
    }
    if (isSorted) {
      return report(
          field,
          "would lose its comparator. Use the natural order, or a List",
          StateComparison::hasComparator);
    }
    return raw == Queue.class
        ? report(
            field,
            "is a PriorityQueue, which would lose its comparator or order. Use a List",
            PriorityQueue.class::isInstance)
        : NONE;
  }

  /// Returns whether equal values of a type have the same hash code in every JVM.
  private boolean hashesAlike(
      JavaType type, @Nullable BeanPropertyWriter field, Set<JavaType> seen) {
    Class<?> raw = type.getRawClass();
    if (type.isPrimitive() || seen.size() >= MAX_TYPES || !seen.add(type)) {
      return true;
    }
    Stream<JavaType> parts;
    if (type.hasContentType() && !type.isArrayType()) {
      parts = Stream.of(type.getContentType(), type.getKeyType()).filter(Objects::nonNull);
    } else if (type.isAbstract() && !type.isArrayType() && typeInfo(type, field) != null) {
      parts =
          subtypesOf(type, field).stream()
              .map(it -> config.constructSpecializedType(type, it.getType()));
    } else if (raw.isRecord()) {
      parts =
          HashCodes.hashedComponents(raw).stream()
              .map(it ->
                  mapper
                      .getTypeFactory()
                      .resolveMemberType(it.getGenericType(), type.getBindings()));
    } else {
      return HashCodes.declaresOwn(raw, "hashCode");
    }
    return parts.allMatch(part -> hashesAlike(part, null, seen));
  }

  private ValueCheck checkKeys(JavaType map, @Nullable BeanPropertyWriter field) {
    JavaType key = map.getKeyType();
    Class<?> raw = key.getRawClass();
    JsonDeserialize reading = annotation(field, JsonDeserialize.class);
    boolean isTrusted =
        annotation(field, JsonSerialize.class) != null
            || (reading != null
                && isAnySet(
                    reading.keyUsing(), reading.keyAs(), reading.using(), reading.converter()));
    ValueCheck keys = NONE;
    if (AcceptedJson.isKey(raw)) {
      if (key.isEnumType() && !isTrusted) {
        checkEnum(key, field, true);
      }
      keys = checkScalar(key, field, true);
    } else if (!isTrusted && (AcceptedJson.isBuiltIn(raw) || !hasOwnKeyText(key, field))) {
      refuse(
          field,
          "has keys of %s, which are not known to read back. Declare their type as String, or give your own class a @JsonKey method or a toString() that is not final",
          raw.getName());
    } else if (subject.reorders()
        && !key.isTypeOrSubTypeOf(Comparable.class)
        && !map.isTypeOrSubTypeOf(SortedMap.class)) {
      refuse(
          field,
          "has keys that cannot be sorted, because %s is not Comparable. Use strings or numbers as keys",
          raw.getName());
    }
    if (!isTrusted && !AcceptedJson.isKey(raw) && !AcceptedJson.isBuiltIn(raw)) {
      // If the class is also stored as a value, that layout applies.
      layouts.computeIfAbsent(raw, _ -> requireOpen(Layout.ofValue(raw, null)));
    }
    // Jackson sorts a map by copying it into a TreeMap.
    boolean mayMerge =
        raw == BigDecimal.class
            || (!AcceptedJson.isKey(raw) && key.isTypeOrSubTypeOf(Comparable.class));
    return keys.ofElements()
        .ofPart(value -> ((Map<?, ?>) value).keySet())
        .and(
            mayMerge
                ? report(
                    field,
                    "would lose an entry, because compareTo finds two keys equal. Normalize the keys",
                    JsonTypeChecker::mergesKeys)
                : NONE);
  }

  private static boolean mergesKeys(@Nullable Object value) {
    return value instanceof Map<?, ?> map
        && !(map instanceof SortedMap)
        && new TreeSet<Object>(map.keySet()).size() < map.size();
  }

  private boolean hasOwnKeyText(JavaType key, @Nullable BeanPropertyWriter field) {
    checkAnnotations(key, field);
    BeanDescription bean = config.introspect(key);
    JsonSerialize how = bean.getClassAnnotations().get(JsonSerialize.class);
    return bean.findJsonKeyAccessor() != null
        || bean.findJsonValueAccessor() != null
        || (how != null && isAnySet(how.keyUsing()))
        || HashCodes.declaresOwn(key.getRawClass(), "toString");
  }

  // ---- the application's records, classes and interfaces

  private ValueCheck checkOwnClass(JavaType type, @Nullable BeanPropertyWriter field)
      throws JsonMappingException {
    JsonSerializer<?> writer = mapper.getSerializerProviderInstance().findValueSerializer(type);
    BeanDescription bean = config.introspect(type);
    AnnotatedMember accessor = bean.findJsonValueAccessor();
    if (ImplicitAnnotations.hasOwnWriter(bean.getClassInfo())
        || type.isTypeOrSubTypeOf(JsonSerializable.class)) {
      checkDecodable(type, field, List.of());
      layouts.put(type.getRawClass(), Layout.empty());
      return NONE;
    }
    checkAnnotations(type, field);
    if (accessor == null && type.isContainerType()) {
      return visit(type, () -> checkContainer(type, field));
    }
    if (accessor == null
        && !(writer instanceof BeanSerializerBase || writer instanceof UnknownSerializer)) {
      if (!hasOwnReader(field)) {
        refuseType(field, type); // Jackson treats it as the JDK's class that it extends.
      }
      return NONE;
    }
    List<BeanPropertyWriter> properties = propertiesOf(type);
    checkDecodable(type, field, properties);
    JsonTypeInfo.Value info = typeInfo(type, field);
    ValueCheck subtypes = info == null ? NONE : checkSubtypes(type, info, field);
    if (accessor != null) {
      accessor.fixAccess(true);
      layouts.put(type.getRawClass(), requireOpen(Layout.ofValue(type.getRawClass(), accessor)));
      ValueCheck isPresent =
          report(field, "has a @JsonValue of null, and would read back as null", Objects::isNull);
      return subtypes.and(
          visit(
              type,
              () -> check(accessor.getType(), field).and(isPresent).ofPart(accessor::getValue)));
    }
    checkFormat(bean, info, field, properties);
    ValueCheck fields =
        visit(
            type,
            () -> {
              checkFieldsAreStored(bean, properties);
              layouts.put(type.getRawClass(), requireOpen(Layout.ofFields(type.getRawClass())));
              return properties.stream()
                  .map(it -> checkProperty(type, it, field))
                  .reduce(NONE, ValueCheck::and);
            });
    if (info != null) {
      return subtypes.and(fields.ofClass(type.getRawClass()));
    } else if (type.isFinal() || type.isAbstract() || hasOwnReader(field)) {
      return fields;
    }
    Predicate<@Nullable Object> isSubclass =
        value -> value != null && !type.hasRawClass(value.getClass());
    String problem =
        "is a subclass of %s, and would read back as that class. Seal that class and make it abstract, or store an instance of it"
            .formatted(type.getRawClass().getName());
    // Preview 16 accepts such a class in a field with @JsonDeserialize, and stores its subclasses.
    return fields.and(
        annotation(field, JsonDeserialize.class) == null
            ? ValueCheck.refusing(isSubclass, nameOf(field) + " " + problem)
            : report(field, problem, isSubclass));
  }

  /// A replica that skipped a hidden field would store a row that the others reject.
  private Layout requireOpen(Layout layout) {
    for (String field : layout.hiddenFields) {
      problems.add(
          field
              + " is hidden by its module. Open its package to com.fasterxml.jackson.databind, which keeps the bytes");
    }
    return layout;
  }

  private interface Visit {
    ValueCheck run() throws JsonMappingException;
  }

  /// Checks the inside of a type once. A type that contains itself gets a forward reference.
  private ValueCheck visit(JavaType type, Visit visit) throws JsonMappingException {
    if (!visited.containsKey(type) && visited.size() < MAX_TYPES) {
      visited.put(type, value -> Objects.requireNonNull(visited.get(type)).check(value));
      ValueCheck result = NONE;
      try {
        result = visit.run();
      } finally {
        visited.put(type, result);
      }
    }
    return visited.getOrDefault(type, NONE);
  }

  private List<BeanPropertyWriter> propertiesOf(JavaType type) throws JsonMappingException {
    List<BeanPropertyWriter> properties = new ArrayList<>();
    mapper
        .getSerializerProviderInstance()
        .findValueSerializer(type)
        .properties()
        .forEachRemaining(it -> properties.add((BeanPropertyWriter) it));
    return properties;
  }

  private void checkAnnotations(JavaType type, @Nullable BeanPropertyWriter field) {
    for (Class<?> owner : ClassUtil.findRawSuperTypes(type.getRawClass(), null, true)) {
      if (AcceptedJson.isBuiltIn(owner)) {
        continue;
      }
      String name = owner.getSimpleName();
      checkAnnotations(name, owner);
      Stream.of(owner.getDeclaredFields())
          .forEach(it -> checkAnnotations(name + "." + it.getName(), it));
      List<Executable> executables = new ArrayList<>(List.of(owner.getDeclaredMethods()));
      executables.addAll(List.of(owner.getDeclaredConstructors()));
      for (Executable executable : executables) {
        checkAnnotations(name + "." + executable.getName(), executable);
        for (Parameter parameter : executable.getParameters()) {
          checkAnnotations(name + "." + parameter.getName(), parameter);
        }
      }
    }
    if (config.introspect(type).findJsonKeyAccessor() instanceof AnnotatedMethod key
        && key.hasAnnotation(JsonValue.class)) {
      refuse(
          field,
          "has a method with @JsonKey and @JsonValue, whose JSON changed in Jackson 2.23. Delete @JsonValue to keep the earlier bytes, or @JsonKey to keep the later ones");
    }
  }

  private void checkAnnotations(String name, AnnotatedElement element) {
    for (String annotation : AcceptedJson.refusedAnnotations(element)) {
      problems.add(
          name
              + " has "
              + annotation
              + ", which is not known to read back. Delete it, or store another class than the one that needs it");
    }
  }

  private ValueCheck checkSubtypes(
      JavaType type, JsonTypeInfo.Value info, @Nullable BeanPropertyWriter field)
      throws JsonMappingException {
    boolean isImplicit =
        ImplicitAnnotations.needsTypeId(type.getRawClass())
            && annotation(field, JsonTypeInfo.class) == null;
    List<NamedType> subtypes = subtypesOf(type, field);
    if (isImplicit && hasOwnReader(field)) {
      refuse(
          field,
          "has its own deserializer, but the nested %s would gain a type ID. Annotate that type with @JsonDeserialize instead",
          type.getRawClass().getName());
    } else if (subtypes.isEmpty()) {
      refuse(
          field,
          "is a %s, which has no known subtype. Seal it, or add @JsonSubTypes",
          type.getRawClass().getName());
    }
    ValueCheck values = NONE;
    Set<Class<?>> known = new LinkedHashSet<>();
    Map<String, Class<?>> byName = new HashMap<>();
    for (NamedType subtype : subtypes) {
      Class<?> raw = subtype.getType();
      Class<?> other =
          byName.put(subtype.hasName() ? subtype.getName() : defaultName(raw, info), raw);
      if (other != null && other != raw && isNamed(info.getIdType())) {
        refuse(
            field,
            "could read a %s back as a %s. Give each its own @JsonTypeName",
            other.getName(),
            raw.getName());
      }
      if (known.add(raw) && mayInitializeClasses && !type.hasRawClass(raw)) {
        values = values.and(check(config.constructSpecializedType(type, raw), field).ofClass(raw));
      }
    }
    if (isDeduced(info)) {
      checkDeduction(type, info, field, known);
    } else if (!isNamed(info.getIdType())) {
      return values; // The ID names the class, so any subtype reads back.
    }
    if (isClosed(type.getRawClass())) {
      return values;
    }
    Predicate<@Nullable Object> isUnknown =
        value ->
            value != null
                && !known.contains(
                    value instanceof Enum<?> it ? it.getDeclaringClass() : value.getClass());
    String problem =
        "is an unknown subtype of " + type.getRawClass().getName() + ". List it in @JsonSubTypes";
    return values.and(
        isImplicit
            ? ValueCheck.refusing(isUnknown, nameOf(field) + " " + problem)
            : report(field, problem, isUnknown));
  }

  /// Returns the concrete classes that are listed or permitted, with any name that they declare.
  private List<NamedType> subtypesOf(JavaType type, @Nullable BeanPropertyWriter field) {
    // An abstract class is never written, so its subclass may inherit its name.
    return PermittedSubtypeResolver.withPermitted(
            config, type.getRawClass(), listedSubtypes(type, field))
        .stream()
        .filter(it -> it.getType().isEnum() || ClassUtil.isConcrete(it.getType()))
        .filter(it -> type.isTypeOrSuperTypeOf(it.getType()))
        .toList();
  }

  private Collection<NamedType> listedSubtypes(JavaType type, @Nullable BeanPropertyWriter field) {
    return mapper
        .getSubtypeResolver()
        .collectAndResolveSubtypesByClass(config, field == null ? null : field.getMember(), type);
  }

  private static String defaultName(Class<?> subtype, JsonTypeInfo.Value info) {
    return info.getIdType() == JsonTypeInfo.Id.SIMPLE_NAME
        ? subtype.getSimpleName()
        : subtype.getName().substring(subtype.getName().lastIndexOf('.') + 1);
  }

  private static boolean isClosed(Class<?> type) {
    return type.isEnum()
        || Modifier.isFinal(type.getModifiers())
        || (type.isSealed()
            && Stream.of(type.getPermittedSubclasses()).allMatch(JsonTypeChecker::isClosed));
  }

  /// Jackson deduces a subtype only from a property that rules out every other one.
  private void checkDeduction(
      JavaType type,
      JsonTypeInfo.Value info,
      @Nullable BeanPropertyWriter field,
      Set<Class<?>> known)
      throws JsonMappingException {
    Collection<NamedType> listed = listedSubtypes(type, field);
    known.stream()
        .filter(it ->
            it != info.getDefaultImpl() && listed.stream().noneMatch(one -> one.getType() == it))
        .forEach(it ->
            refuse(field, "can be a %s, which @JsonSubTypes omits. List it there", it.getName()));
    Map<Class<?>, List<String>> names = new LinkedHashMap<>();
    for (Class<?> subtype : mayInitializeClasses ? known : Set.<Class<?>>of()) {
      names.put(
          subtype,
          propertiesOf(config.constructType(subtype)).stream()
              .map(BeanPropertyWriter::getName)
              .toList());
    }
    names.forEach((one, own) ->
        names.forEach((other, theirs) -> {
          if (one != other
              && one != info.getDefaultImpl()
              && !own.isEmpty()
              && theirs.containsAll(own)) {
            refuse(
                field,
                "could not tell a %s from a %s. Use Id.NAME",
                one.getName(),
                other.getName());
          }
        }));
  }

  /// Checks the formats in which a property's position or value stands for its name or type.
  private void checkFormat(
      BeanDescription bean,
      JsonTypeInfo.@Nullable Value info,
      @Nullable BeanPropertyWriter field,
      List<BeanPropertyWriter> properties) {
    if (bean.getType().isAbstract() || !mayInitializeClasses) {
      return;
    }
    List<String> written = properties.stream().map(BeanPropertyWriter::getName).toList();
    List<String> read =
        mapper.getDeserializationConfig().introspect(bean.getType()).findProperties().stream()
            .filter(it -> it.getMutator() != null)
            .map(BeanPropertyDefinition::getName)
            .toList();
    boolean isArray =
        Stream.of(
                annotation(field, JsonFormat.class),
                bean.getClassAnnotations().get(JsonFormat.class))
            .anyMatch(it -> it != null && it.shape() == JsonFormat.Shape.ARRAY);
    if (isArray && !written.equals(read)) {
      refuse(
          field,
          "is an array that is written as %s, but read as %s. Delete @JsonFormat",
          written,
          read);
    }
    if (info != null
        && info.getInclusionType() == JsonTypeInfo.As.EXISTING_PROPERTY
        && (!written.contains(info.getPropertyName())
            || (bean.isRecordType() && read.contains(info.getPropertyName())))) {
      refuse(
          field,
          "needs a getter for the type ID of %s, and no component. Use As.PROPERTY",
          bean.getBeanClass().getName());
    }
  }

  private void checkFieldsAreStored(BeanDescription bean, List<BeanPropertyWriter> written) {
    // Jackson derives "url" from getURL(), and "active" from isActive(), whatever the field's name.
    Map<String, BeanPropertyDefinition> stored = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (written.stream().anyMatch(it -> it.getName().equals(property.getName()))) {
        stored.put(property.getInternalName(), property);
        stored.put(property.getAccessor().getName(), property);
      }
    }
    for (Class<?> owner = bean.getBeanClass(); owner != null; owner = owner.getSuperclass()) {
      for (Field field : owner.getDeclaredFields()) {
        // The list of annotations decides about a field that one of them hides.
        if (!StateComparison.isState(field)
            || field.isAnnotationPresent(JsonIgnore.class)
            || !AcceptedJson.refusedAnnotations(field).isEmpty()) {
          continue;
        }
        String name = owner.getSimpleName() + "." + field.getName();
        BeanPropertyDefinition property = stored.get(field.getName());
        if (property == null) {
          problems.add(
              name
                  + " would not be stored. Give it a getter of its name, or make it transient if it is derived");
        } else if (!isReadBack(bean, field, property)) {
          problems.add(
              name + " would be written but never read. Give it a setter, and do not ignore it");
        }
      }
    }
  }

  /// Without a setter or a creator, Jackson sets a field only if it has the property's name.
  private boolean isReadBack(BeanDescription bean, Field field, BeanPropertyDefinition property) {
    BeanDescription reading = mapper.getDeserializationConfig().introspect(bean.getType());
    boolean hasMutator =
        reading.findProperties().stream()
            .anyMatch(it -> it.hasName(property.getFullName()) && it.getMutator() != null);
    JsonIgnoreProperties ignored = bean.getClassAnnotations().get(JsonIgnoreProperties.class);
    if (reading.getIgnoredPropertyNames().contains(property.getName())
        || (ignored != null && List.of(ignored.value()).contains(property.getName()))) {
      return false;
    }
    return hasMutator
        || bean.getType().isRecordType()
        || field.getName().equals(property.getInternalName())
        || bean.getClassAnnotations().has(JsonDeserialize.class);
  }

  /// Jackson writes many types that it cannot read, and a command that reads such a row halts.
  private void checkDecodable(
      JavaType type, @Nullable BeanPropertyWriter field, List<BeanPropertyWriter> properties) {
    if (!mayInitializeClasses || hasOwnReader(field)) {
      return;
    }
    JsonDeserializer<?> reader;
    try {
      reader = JsonMappers.newContext(mapper, null).findContextualValueDeserializer(type, null);
    } catch (JsonMappingException e) {
      refuseUndecodable(field, e.getOriginalMessage());
      return;
    }
    JsonTypeInfo.Value info = typeInfo(type, field);
    String name = type.getRawClass().getName();
    if (reader instanceof AbstractDeserializer && info == null) {
      refuseUndecodable(
          field, name + " is abstract. Seal it, or add @JsonTypeInfo and @JsonSubTypes");
    } else if (reader instanceof BeanDeserializer bean) {
      ValueInstantiator creators = bean.getValueInstantiator();
      if (config.introspect(type).findJsonValueAccessor() != null && !readsWholeValue(creators)) {
        refuseUndecodable(
            field, name + " has a @JsonValue. Add a @JsonCreator that takes that value");
      } else if (!creators.canInstantiate() && (info == null || type.isFinal())) {
        // A class with a type ID may only be the base of the classes that are stored.
        refuseUndecodable(field, name + " has no default constructor. Add one, or a @JsonCreator");
      }
      properties.stream()
          .filter(it ->
              !type.isRecordType()
                  && (info == null || !it.getName().equals(info.getPropertyName())))
          .forEach(it -> checkSettable(type, it));
    }
  }

  private static boolean readsWholeValue(ValueInstantiator creators) {
    return creators.canCreateUsingDelegate()
        || creators.canCreateUsingArrayDelegate()
        || creators.canCreateFromString()
        || creators.canCreateFromInt()
        || creators.canCreateFromLong()
        || creators.canCreateFromDouble()
        || creators.canCreateFromBoolean()
        || creators.canCreateFromBigInteger()
        || creators.canCreateFromBigDecimal();
  }

  private void checkSettable(JavaType owner, BeanPropertyWriter property) {
    try {
      InitialValueWriter.decode(
          mapper, owner, mapper.createObjectNode().putNull(property.getName()));
    } catch (Exception e) {
      // Any other exception only shows that the class refuses nulls.
      if (e instanceof UnrecognizedPropertyException) {
        refuseUndecodable(
            property, "it has only a getter. Add @JsonIgnoreProperties with allowGetters");
      }
    }
  }

  private void refuseUndecodable(@Nullable BeanPropertyWriter field, String reason) {
    refuse(field, "would not decode: %s", reason);
  }

  private ValueCheck checkProperty(
      JavaType owner, BeanPropertyWriter property, @Nullable BeanPropertyWriter enclosing) {
    JsonIgnoreProperties ignored = property.getAnnotation(JsonIgnoreProperties.class);
    if (ignored != null && ignored.value().length > 0) {
      refuse(property, "would lose the properties that its @JsonIgnoreProperties names. Delete it");
    }
    ValueCheck values = NONE;
    String effect =
        InitialValueWriter.omitsNull(property)
            ? effectOfOmitting(owner, property, enclosing)
            : null;
    if (effect != null) {
      String problem =
          "is omitted when it is null, and " + effect + ". Annotate it with @JsonInclude(ALWAYS)";
      // With an annotation of its own, the field may be meant never to be null.
      if (property.getAnnotation(JsonInclude.class) == null
          || property.getType().isReferenceType()) {
        refuse(property, "%s", problem);
      }
      values = report(property, problem, Objects::isNull);
    }
    if (!ImplicitAnnotations.hasOwnWriter(property.getMember())) {
      values = values.and(check(property.getType(), property));
    }
    // Earlier releases check nothing below a @JsonSerialize, so no write may newly fail there.
    return property.getAnnotation(JsonSerialize.class) == null
        ? values.ofPart(property.getMember()::getValue)
        : NONE;
  }

  /// Returns null if the omitted property reads back as null.
  private @Nullable String effectOfOmitting(
      JavaType owner, BeanPropertyWriter property, @Nullable BeanPropertyWriter enclosing) {
    if (isDeduced(typeInfo(owner, enclosing))) {
      return "Jackson may then be unable to deduce the value's type";
    }
    // Jackson enforces "required" only for the parameters of a constructor or factory method.
    if (property.isRequired()
        && mapper.getDeserializationConfig().introspect(owner).findProperties().stream()
            .anyMatch(it -> it.hasName(property.getFullName()) && it.hasConstructorParameter())) {
      return "the value then does not decode, because the field is required";
    }
    return mayInitializeClasses
            && !owner.isRecordType()
            && !(property instanceof InitialValueWriter)
            && InitialValueWriter.hasInitialValue(mapper, owner, property)
        ? "the field then reads back as its initial value"
        : null;
  }

  private JsonTypeInfo.@Nullable Value typeInfo(JavaType type, @Nullable BeanPropertyWriter field) {
    return PermittedSubtypeResolver.typeInfo(
        config, type.getRawClass(), field == null ? null : field.getMember());
  }

  private boolean hasArgumentWithTypeId(JavaType type) {
    List<JavaType> arguments =
        type.isArrayType()
            ? List.of(type.getContentType())
            : type.getBindings().getTypeParameters();
    return arguments.stream()
        .anyMatch(it -> typeInfo(it, null) != null || hasArgumentWithTypeId(it));
  }

  private static boolean isDeduced(JsonTypeInfo.@Nullable Value info) {
    return info != null && info.getIdType() == JsonTypeInfo.Id.DEDUCTION;
  }

  private static boolean hasOwnReader(@Nullable BeanPropertyWriter field) {
    return field != null && ImplicitAnnotations.hasOwnReader(field.getMember());
  }

  private static <A extends Annotation> @Nullable A annotation(
      @Nullable BeanPropertyWriter field, Class<A> type) {
    return field == null ? null : field.getAnnotation(type);
  }

  private static ValueCheck report(
      @Nullable BeanPropertyWriter field, String problem, Predicate<@Nullable Object> isLossy) {
    return ValueCheck.reporting(isLossy, nameOf(field) + " " + problem);
  }

  private static String nameOf(@Nullable BeanPropertyWriter field) {
    return field == null
        ? "the value"
        : field.getMember().getDeclaringClass().getSimpleName() + "." + field.getName();
  }
}
