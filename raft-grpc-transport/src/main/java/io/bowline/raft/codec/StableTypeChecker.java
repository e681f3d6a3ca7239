package io.bowline.raft.codec;

import static io.bowline.raft.codec.PermittedSubtypeHandler.isNamed;
import static io.bowline.raft.codec.PermittedSubtypeHandler.permittedSubtypes;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.UnsupportedTypeSerializer;
import com.fasterxml.jackson.databind.type.ResolvedRecursiveType;
import io.bowline.raft.logging.GuardedLogger;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fields of a type that {@link JacksonCodec#stable} cannot store faithfully. It follows
 * the declared types of properties, their elements and their registered subtypes.
 *
 * <p>A problem is only a warning, because a program that never writes such a value is correct.
 *
 * <p>The check has two passes. The first runs when the codec is created, usually in a static
 * initializer. It skips the fields of subtypes, initial values and decoding, because checking those
 * initializes the application's classes, which could then read constants that are not assigned yet.
 * The second pass covers them once the codec is in use.
 *
 * <p>Thread-safe. It takes no lock, because a pass may wait for another thread's static
 * initializer.
 */
final class StableTypeChecker {
  private static final GuardedLogger LOG = GuardedLogger.of(JacksonCodec.class);

  /** Bounds the search, because a generic type can refer to ever larger forms of itself. */
  private static final int MAX_TYPES = 200;

  /** Older versions of Jackson write these without an error, but also without their value. */
  private static final Set<Class<?>> OPTIONALS =
      Set.of(Optional.class, OptionalInt.class, OptionalLong.class, OptionalDouble.class);

  /** Has one entry for each type that the program's source passes to {@code stable}. */
  private static final Map<JavaType, StableTypeChecker> CHECKERS = new ConcurrentHashMap<>();

  private final ObjectMapper mapper;
  private final JavaType root;
  private final Set<JavaType> visited = new HashSet<>();
  private final Set<String> problems = new HashSet<>();

  /** Set after the first pass, and cleared by the thread that runs the second. */
  private final AtomicBoolean isSecondPassDue = new AtomicBoolean();

  private boolean mayInitializeClasses;

  private StableTypeChecker(ObjectMapper mapper, JavaType root) {
    this.mapper = mapper;
    this.root = root;
  }

  /** Returns the type's checker, and runs its first pass unless an earlier call did. */
  static StableTypeChecker of(ObjectMapper mapper, JavaType type) {
    StableTypeChecker checker = new StableTypeChecker(mapper, type);
    StableTypeChecker earlier = CHECKERS.putIfAbsent(type, checker);
    if (earlier != null) {
      return earlier;
    }
    checker.check(type, null);
    checker.isSecondPassDue.set(true);
    return checker;
  }

  /** Runs the second pass on the first call from outside a static initializer. */
  void onEncode() {
    if (isSecondPassDue.get() && !isInStaticInitializer() && isSecondPassDue.getAndSet(false)) {
      mayInitializeClasses = true;
      visited.clear();
      check(root, null);
    }
  }

  private static boolean isInStaticInitializer() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("<clinit>")));
  }

  private void warn(String problem) {
    if (problems.add(problem)) {
      LOG.warn(null, "JacksonCodec.stable " + problem, "type", root.toCanonical());
    }
  }

  /** Checks a type that occurs in a field, or at the top level if {@code field} is null. */
  private void check(JavaType type, @Nullable BeanPropertyWriter field) {
    try {
      JsonSerializer<?> writer = mapper.getSerializerProviderInstance().findValueSerializer(type);
      if (mayInitializeClasses
          && (field == null || field.getAnnotation(JsonDeserialize.class) == null)) {
        checkDecodable(type, writer, field);
      }
      if (writer instanceof UnsupportedTypeSerializer || OPTIONALS.contains(type.getRawClass())) {
        warn(
            "cannot encode the %s in %s, so a handler that sets it will fail. Use another type, such as a nullable field"
                .formatted(type.getRawClass().getName(), nameOf(field)));
      } else if (type.isContainerType() || type.isReferenceType()) {
        checkKeys(type, field);
        // Unlike the JDK's, a collection such as "Tree extends ArrayList<Tree>" can contain itself.
        if (type.getRawClass().getClassLoader() == null || markVisited(type)) {
          check(type.getContentType(), field);
        }
      } else if (markVisited(type)) {
        writer
            .properties()
            .forEachRemaining(
                property -> checkProperty(type, (BeanPropertyWriter) property, field));
        if (mayInitializeClasses) {
          listedSubtypes(type, field).forEach(it -> check(mapper.constructType(it), field));
        }
      }
      if (type.getRawClass().isSealed()) {
        checkPermittedSubtypes(type, field);
      }
    } catch (OutOfMemoryError e) {
      throw e;
    } catch (JsonMappingException | RuntimeException | Error e) {
      // The static initializer of a class that the program never uses can throw any Error.
      warn("may be unable to encode " + nameOf(field) + ": " + e.getMessage());
    }
  }

  private List<Class<?>> listedSubtypes(JavaType type, @Nullable BeanPropertyWriter field) {
    AnnotatedMember member = field == null ? null : field.getMember();
    return mapper
        .getSubtypeResolver()
        .collectAndResolveSubtypesByClass(mapper.getSerializationConfig(), member, type)
        .stream()
        .<Class<?>>map(NamedType::getType)
        .toList();
  }

  /** The compiler checks {@code permits}, but nothing checks that the annotation repeats it. */
  private void checkPermittedSubtypes(JavaType type, @Nullable BeanPropertyWriter field) {
    JsonTypeInfo info = field == null ? null : field.getAnnotation(JsonTypeInfo.class);
    if (info == null) {
      BeanDescription bean = mapper.getSerializationConfig().introspectClassAnnotations(type);
      info = bean.getClassAnnotations().get(JsonTypeInfo.class);
    }
    if (info == null || !(isNamed(info.use()) || isDeduced(info))) {
      return;
    }
    List<Class<?>> listed = listedSubtypes(type, field);
    for (Class<?> subtype : permittedSubtypes(type.getRawClass()).toList()) {
      if (!listed.contains(subtype) && subtype != info.defaultImpl()) {
        warn(
            "may be unable to decode a %s in %s, because @JsonSubTypes omits it. List it there; see docs/guide/codecs.md#subtypes"
                .formatted(subtype.getName(), nameOf(field)));
        if (mayInitializeClasses && isNamed(info.use())) {
          check(mapper.constructType(subtype), field);
        }
      }
    }
  }

  /** Jackson writes many types that it cannot read, and a command that reads such a row halts. */
  private void checkDecodable(
      JavaType type, JsonSerializer<?> writer, @Nullable BeanPropertyWriter field)
      throws JsonMappingException {
    // A container is checked with its owner, whose annotations can change how it is read.
    if (type instanceof ResolvedRecursiveType || (field != null && type.isContainerType())) {
      return;
    }
    JsonDeserializer<?> reader;
    try {
      reader = newContext(null).findContextualValueDeserializer(type, null);
    } catch (JsonMappingException e) {
      warnUndecodable(field, e.getOriginalMessage());
      return;
    }
    boolean hasTypeId =
        mapper.getDeserializationConfig().findTypeDeserializer(type) != null
            || (field != null && field.getAnnotation(JsonTypeInfo.class) != null);
    String name = type.getRawClass().getName();
    if (reader instanceof AbstractDeserializer && !hasTypeId) {
      warnUndecodable(field, name + " is abstract. Add @JsonTypeInfo and @JsonSubTypes");
    } else if (reader instanceof BeanDeserializer bean && !type.isRecordType() && !hasTypeId) {
      if (!bean.getValueInstantiator().canInstantiate()) {
        warnUndecodable(field, name + " has no default constructor. Add one, or a @JsonCreator");
      }
      writer.properties().forEachRemaining(it -> checkSettable(type, (BeanPropertyWriter) it));
    }
  }

  private void checkSettable(JavaType owner, BeanPropertyWriter property) {
    try {
      decodeProperty(owner, property, mapper.createObjectNode().putNull(property.getName()));
    } catch (Exception e) {
      // Any other exception only shows that the class refuses nulls.
      if (e instanceof UnrecognizedPropertyException) {
        warnUndecodable(
            property, "it has only a getter. Add @JsonIgnoreProperties with allowGetters");
      }
    }
  }

  private void warnUndecodable(@Nullable BeanPropertyWriter field, String reason) {
    warn(
        "may be unable to decode %s, which would halt a command that reads it from a table: %s"
            .formatted(nameOf(field), reason));
  }

  private DeserializationContext newContext(@Nullable JsonParser in) {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createInstance(mapper.getDeserializationConfig(), in, null);
  }

  private boolean markVisited(JavaType type) {
    return visited.size() < MAX_TYPES && visited.add(type);
  }

  private void checkKeys(JavaType container, @Nullable BeanPropertyWriter field) {
    JavaType key = container.getKeyType();
    if (key != null
        && !key.isJavaLangObject()
        && !key.isTypeOrSubTypeOf(Comparable.class)
        && !container.isTypeOrSubTypeOf(SortedMap.class)) {
      warn(
          "cannot sort the keys of %s, because %s is not Comparable, so a handler that fills it will fail. Use strings or numbers as keys"
              .formatted(nameOf(field), key.getRawClass().getName()));
    }
  }

  private void checkProperty(
      JavaType owner, BeanPropertyWriter property, @Nullable BeanPropertyWriter enclosing) {
    if (property.willSuppressNulls()
        && !property.getType().isPrimitive()
        && property.getAnnotation(JsonInclude.class) == null) {
      String effect = effectOfOmitting(owner, property, enclosing);
      if (effect != null) {
        warn(
            "omits a null in "
                + nameOf(property)
                + ", and "
                + effect
                + ". Annotate the field with @JsonInclude(ALWAYS). An existing table or reply"
                + " cannot adopt that in a rolling release; see docs/guide/codecs.md#warnings");
      }
    }
    if (property.getAnnotation(JsonSerialize.class) == null) {
      check(property.getType(), property);
    }
  }

  /** Returns null if the omitted property reads back as null. */
  private @Nullable String effectOfOmitting(
      JavaType owner, BeanPropertyWriter property, @Nullable BeanPropertyWriter enclosing) {
    BeanDescription bean = mapper.getDeserializationConfig().introspect(owner);
    if (isDeduced(bean.getClassAnnotations().get(JsonTypeInfo.class))
        || (enclosing != null && isDeduced(enclosing.getAnnotation(JsonTypeInfo.class)))) {
      return "Jackson may then be unable to deduce the value's type";
    }
    // Jackson enforces "required" only for the parameters of a constructor or factory method.
    if (property.isRequired()
        && bean.findProperties().stream()
            .anyMatch(it -> it.hasName(property.getFullName()) && it.hasConstructorParameter())) {
      return "the value then does not decode, because the field is required";
    }
    return mayInitializeClasses && !owner.isRecordType() && hasInitialValue(owner, property)
        ? "the field then reads back as its initial value"
        : null;
  }

  private static boolean isDeduced(@Nullable JsonTypeInfo typeInfo) {
    return typeInfo != null && typeInfo.use() == JsonTypeInfo.Id.DEDUCTION;
  }

  /** Decodes a value with and without the null, because reflection does not show initializers. */
  private boolean hasInitialValue(JavaType owner, BeanPropertyWriter property) {
    JsonNode withNull = mapper.createObjectNode().putNull(property.getName());
    try {
      return decodeProperty(owner, property, mapper.createObjectNode()) != null
          && decodeProperty(owner, property, withNull) == null;
    } catch (Exception classRefusesNulls) {
      return false;
    }
  }

  private @Nullable Object decodeProperty(
      JavaType owner, BeanPropertyWriter property, JsonNode json) throws Exception {
    try (JsonParser in = mapper.treeAsTokens(json)) {
      in.nextToken();
      // Unlike readValue, the class's own deserializer needs no type ID.
      DeserializationContext context = newContext(in);
      return property.get(
          context.findContextualValueDeserializer(owner, null).deserialize(in, context));
    }
  }

  private static String nameOf(@Nullable BeanPropertyWriter field) {
    return field == null
        ? "the value"
        : field.getMember().getDeclaringClass().getSimpleName() + "." + field.getName();
  }
}
