package io.bowline.raft.codec;

import static io.bowline.raft.codec.PermittedSubtypeHandler.isNamed;
import static io.bowline.raft.codec.PermittedSubtypeHandler.permittedSubtypes;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.Version;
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
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.impl.UnsupportedTypeSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.type.ResolvedRecursiveType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.bowline.raft.StateMachine;
import io.bowline.raft.TimerMap;
import io.bowline.raft.validation.DeferredChecks;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Date;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a type whose values a mapper cannot store faithfully. It follows the declared types of
 * properties, their elements and their subtypes. A property with {@code @JsonSerialize}, or with a
 * {@code @JsonDeserialize} that names a class, is trusted to be written or read as its author
 * intends.
 *
 * <p>In a static initializer, the check skips the fields of subtypes, initial values and decoding,
 * because checking those initializes the application's classes. The whole check then becomes one of
 * the {@link DeferredChecks}.
 *
 * <p>The static methods are thread-safe. An instance serves one pass on one thread.
 */
final class JsonTypeChecker {
  /** Bounds the search, because a generic type can refer to ever larger forms of itself. */
  private static final int MAX_TYPES = 1_000;

  /** Older versions of Jackson write these without an error, but also without their value. */
  private static final Set<Class<?>> OPTIONALS =
      Set.of(Optional.class, OptionalInt.class, OptionalLong.class, OptionalDouble.class);

  /** Jackson picks the class of such a value from its JSON, so a decimal becomes a double. */
  private static final Set<Class<?>> INEXACT =
      Set.of(Object.class, Number.class, Serializable.class);

  /** Has entries only for the types that the program's source passes to a codec. */
  private static final Set<Check> PASSED = ConcurrentHashMap.newKeySet();

  /** The whole check of one type. Map keys are sorted for every use but a snapshot. */
  record Check(ObjectMapper mapper, JavaType type, boolean sortsKeys) implements Runnable {
    @Override
    public void run() {
      new JsonTypeChecker(this, true).throwIfRefused();
      PASSED.add(this);
    }
  }

  private final Check subject;
  private final ObjectMapper mapper;
  private final boolean mayInitializeClasses;
  private final Set<JavaType> visited = new HashSet<>();
  private final Set<String> problems = new LinkedHashSet<>();

  private JsonTypeChecker(Check subject, boolean mayInitializeClasses) {
    this.subject = subject;
    this.mapper = subject.mapper();
    this.mayInitializeClasses = mayInitializeClasses;
  }

  /** Runs as much of the check as is safe on this thread, and defers the rest. */
  static Check require(ObjectMapper mapper, JavaType type, boolean sortsKeys) {
    Check check = new Check(mapper, type, sortsKeys);
    if (PASSED.contains(check)) {
      return check;
    }
    if (DeferredChecks.isInStaticInitializer()) {
      new JsonTypeChecker(check, false).throwIfRefused();
      DeferredChecks.add(check);
    } else {
      check.run();
    }
    return check;
  }

  private void throwIfRefused() {
    check(subject.type(), null);
    // At the top level, Jackson writes a subtype without its type arguments.
    if (typeInfo(subject.type(), null) != null && hasArgumentWithTypeId(subject.type())) {
      refuse(
          null, "would be written without the type IDs of its type arguments. Wrap it in a record");
    }
    if (problems.isEmpty()) {
      return;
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

  /** Checks a type that occurs in a field, or at the top level if {@code field} is null. */
  private void check(JavaType type, @Nullable BeanPropertyWriter field) {
    if (type instanceof ResolvedRecursiveType || type.isTypeOrSubTypeOf(JsonNode.class)) {
      return;
    }
    try {
      JsonSerializer<?> writer = mapper.getSerializerProviderInstance().findValueSerializer(type);
      if (writer instanceof UnsupportedTypeSerializer || OPTIONALS.contains(type.getRawClass())) {
        refuse(
            field,
            "has the type %s, which cannot be encoded. Use another type, such as a nullable field",
            type.getRawClass().getName());
        return;
      }
      boolean hasOwnReader =
          field != null && namesClass(field.getAnnotation(JsonDeserialize.class));
      if (mayInitializeClasses && !hasOwnReader) {
        checkDecodable(type, writer, field);
      }
      if (type.isContainerType() || type.isReferenceType()) {
        checkKeys(type, field, hasOwnReader);
        // Unlike the JDK's, a collection such as "Tree extends ArrayList<Tree>" can contain itself.
        if (type.getRawClass().getClassLoader() == null || markVisited(type)) {
          check(type.getContentType(), field);
        }
        return;
      }
      JsonTypeInfo typeInfo = typeInfo(type, field);
      boolean isBean = writer instanceof BeanSerializerBase || writer instanceof UnknownSerializer;
      if (typeInfo != null) {
        checkSubtypes(type, typeInfo, field);
      } else if (!hasOwnReader && INEXACT.contains(type.getRawClass())) {
        refuse(
            field,
            "has no exact type, so its numbers and objects would read back changed. Declare the type, and pass a generic type as a TypeReference");
      } else if (!hasOwnReader && isBean && type.isConcrete() && !type.isFinal()) {
        refuse(
            field,
            "would lose the fields of a subclass of %s. Make that class final, or add @JsonTypeInfo and @JsonSubTypes",
            type.getRawClass().getName());
      }
      checkDateFormat(type, field);
      if (markVisited(type)) {
        BeanDescription bean = mapper.getSerializationConfig().introspect(type);
        if (isBean) {
          checkFieldsAreStored(bean);
          writer
              .properties()
              .forEachRemaining(it -> checkProperty(type, (BeanPropertyWriter) it, field));
        } else if (!type.isEnumType() && bean.findJsonValueAccessor() != null) {
          check(bean.findJsonValueAccessor().getType(), field);
        }
      }
    } catch (OutOfMemoryError e) {
      throw e;
    } catch (JsonMappingException | RuntimeException | Error e) {
      // The static initializer of an application's class can throw any Error.
      refuse(field, "cannot be examined: %s", e);
    }
  }

  /** An attribute that is not set holds {@code Void} or one of Jackson's {@code None} classes. */
  private static boolean namesClass(@Nullable JsonDeserialize how) {
    return how != null
        && Stream.<Class<?>>of(
                how.as(),
                how.keyAs(),
                how.contentAs(),
                how.using(),
                how.keyUsing(),
                how.contentUsing(),
                how.converter(),
                how.contentConverter())
            .anyMatch(it -> it != Void.class && !it.getSimpleName().equals("None"));
  }

  /** Returns null if the JSON has no type ID, neither written nor deduced. */
  private @Nullable JsonTypeInfo typeInfo(JavaType type, @Nullable BeanPropertyWriter field) {
    JsonTypeInfo info = field == null ? null : field.getAnnotation(JsonTypeInfo.class);
    if (info == null) {
      BeanDescription bean = mapper.getSerializationConfig().introspectClassAnnotations(type);
      info = bean.getClassAnnotations().get(JsonTypeInfo.class);
    }
    return info == null || info.use() == JsonTypeInfo.Id.NONE ? null : info;
  }

  private boolean hasArgumentWithTypeId(JavaType type) {
    List<JavaType> arguments =
        type.isArrayType()
            ? List.of(type.getContentType())
            : type.getBindings().getTypeParameters();
    return arguments.stream()
        .anyMatch(it -> typeInfo(it, null) != null || hasArgumentWithTypeId(it));
  }

  private void checkSubtypes(JavaType type, JsonTypeInfo info, @Nullable BeanPropertyWriter field) {
    AnnotatedMember member = field == null ? null : field.getMember();
    Set<Class<?>> subtypes = new LinkedHashSet<>();
    Map<String, Class<?>> byName = new LinkedHashMap<>();
    for (NamedType listed :
        mapper
            .getSubtypeResolver()
            .collectAndResolveSubtypesByClass(mapper.getSerializationConfig(), member, type)) {
      subtypes.add(listed.getType());
      // An abstract class is never written, so its subclass may inherit its name.
      Class<?> other =
          listed.hasName() && ClassUtil.isConcrete(listed.getType())
              ? byName.put(listed.getName(), listed.getType())
              : null;
      if (other != null && isNamed(info.use())) {
        refuse(
            field,
            "could read a %s back as a %s. Give each its own @JsonTypeName",
            other.getName(),
            listed.getType().getName());
      }
    }
    for (Class<?> permitted : permittedSubtypes(type.getRawClass()).toList()) {
      // The compiler checks "permits", but nothing checks that the annotation repeats it.
      if (subtypes.add(permitted)
          && permitted != info.defaultImpl()
          && (isNamed(info.use()) || isDeduced(info))) {
        refuse(field, "can be a %s, which @JsonSubTypes omits. List it there", permitted.getName());
      }
    }
    for (Class<?> subtype : subtypes) {
      // An enum is final unless one of its constants has a body.
      if (subtype.isEnum()
          && !Modifier.isFinal(subtype.getModifiers())
          && isNamed(info.use())
          && !namesEnumBodies()) {
        refuse(
            field,
            "can be a constant of %s with a body, which Jackson %s cannot read back. Use Jackson 2.18.2 or later",
            subtype.getName(),
            mapper.version());
      }
      if (mayInitializeClasses && !type.hasRawClass(subtype) && type.isTypeOrSuperTypeOf(subtype)) {
        check(mapper.getTypeFactory().constructSpecializedType(type, subtype), field);
      }
    }
  }

  /** Earlier versions store the name of the constant's anonymous class as its type ID. */
  private boolean namesEnumBodies() {
    Version used = mapper.version();
    return used.compareTo(new Version(2, 18, 2, null, used.getGroupId(), used.getArtifactId()))
        >= 0;
  }

  private void checkDateFormat(JavaType type, @Nullable BeanPropertyWriter field) {
    JsonFormat format = field == null ? null : field.getAnnotation(JsonFormat.class);
    if (type.getRawClass().getName().equals("java.sql.Time")) {
      refuse(field, "is a java.sql.Time, which depends on the JVM's time zone. Use LocalTime");
    } else if (type.getRawClass().getName().equals("java.sql.Timestamp")) {
      refuse(field, "is a java.sql.Timestamp, which would lose its nanoseconds. Use Instant");
    } else if (type.isTypeOrSubTypeOf(Calendar.class)) {
      refuse(field, "is a Calendar, which would lose its time zone. Use OffsetDateTime");
    }
    if ((type.isTypeOrSubTypeOf(Date.class) || type.isTypeOrSubTypeOf(Calendar.class))
        && format != null
        && !format.pattern().isEmpty()
        && format.locale().equals(JsonFormat.DEFAULT_LOCALE)) {
      refuse(
          field,
          "has a pattern that depends on the JVM's locale. Add the hosts' language to @JsonFormat, as in locale = \"en\"");
    }
  }

  private void checkFieldsAreStored(BeanDescription bean) {
    // Jackson derives "url" from getURL(), and "active" from isActive(), whatever the field's name.
    Map<String, BeanPropertyDefinition> stored = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (property.getAccessor() != null) {
        stored.put(property.getInternalName(), property);
        stored.put(property.getAccessor().getName(), property);
      }
    }
    List<Field> fields = new ArrayList<>();
    for (Class<?> owner = bean.getBeanClass(); owner != null; owner = owner.getSuperclass()) {
      Stream.of(owner.getDeclaredFields()).filter(StateComparison::isState).forEach(fields::add);
    }
    StateComparison.removeIgnored(mapper, bean.getBeanClass(), fields);
    for (Field field : fields) {
      boolean holdsAnyProperties =
          bean.findAnyGetter() != null && Map.class.isAssignableFrom(field.getType());
      String name = field.getDeclaringClass().getSimpleName() + "." + field.getName();
      BeanPropertyDefinition property = stored.get(field.getName());
      if (property == null && !holdsAnyProperties) {
        problems.add(
            name
                + " would not be stored. Give it a getter of its name, or make it transient if it is derived");
      } else if (property != null && !isReadBack(bean, field, property)) {
        problems.add(name + " would be written but never read. Give it a setter, or use a record");
      }
    }
  }

  /** Without a setter or a creator, Jackson sets a field only if it has the property's name. */
  private boolean isReadBack(BeanDescription bean, Field field, BeanPropertyDefinition property) {
    return bean.getType().isRecordType()
        || field.getName().equals(property.getInternalName())
        || bean.getClassAnnotations().has(JsonDeserialize.class)
        || mapper.getDeserializationConfig().introspect(bean.getType()).findProperties().stream()
            .anyMatch(it -> it.hasName(property.getFullName()) && it.getMutator() != null);
  }

  /** Jackson writes many types that it cannot read, and a command that reads such a row halts. */
  private void checkDecodable(
      JavaType type, JsonSerializer<?> writer, @Nullable BeanPropertyWriter field)
      throws JsonMappingException {
    // A container is checked with its owner, whose annotations can change how it is read.
    if (field != null && type.isContainerType()) {
      return;
    }
    JsonDeserializer<?> reader;
    try {
      reader = newContext(null).findContextualValueDeserializer(type, null);
    } catch (JsonMappingException e) {
      refuseUndecodable(field, e.getOriginalMessage());
      return;
    }
    JsonTypeInfo typeInfo = typeInfo(type, field);
    boolean hasTypeId = typeInfo != null;
    String name = type.getRawClass().getName();
    if (reader instanceof AbstractDeserializer && !hasTypeId) {
      refuseUndecodable(field, name + " is abstract. Add @JsonTypeInfo and @JsonSubTypes");
    } else if (reader instanceof BeanDeserializer bean && !type.isRecordType()) {
      // A class with a type ID may only be the base of the classes that are stored.
      if (!bean.getValueInstantiator().canInstantiate() && (!hasTypeId || type.isFinal())) {
        refuseUndecodable(field, name + " has no default constructor. Add one, or a @JsonCreator");
      }
      writer
          .properties()
          .forEachRemaining(it -> {
            if (typeInfo == null || !typeInfo.property().equals(it.getName())) {
              checkSettable(type, (BeanPropertyWriter) it);
            }
          });
    }
  }

  private void checkSettable(JavaType owner, BeanPropertyWriter property) {
    try {
      decodeProperty(owner, property, mapper.createObjectNode().putNull(property.getName()));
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

  private DeserializationContext newContext(@Nullable JsonParser in) {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createInstance(mapper.getDeserializationConfig(), in, null);
  }

  private boolean markVisited(JavaType type) {
    return visited.size() < MAX_TYPES && visited.add(type);
  }

  private void checkKeys(
      JavaType container, @Nullable BeanPropertyWriter field, boolean hasOwnReader) {
    JavaType key = container.getKeyType();
    if (key == null) {
      return;
    }
    if (INEXACT.contains(key.getRawClass())) {
      if (!hasOwnReader) {
        refuse(
            field,
            "has keys of no exact type, which would read back as strings. Declare their type");
      }
    } else if (subject.sortsKeys()
        && !key.isTypeOrSubTypeOf(Comparable.class)
        && !container.isTypeOrSubTypeOf(SortedMap.class)) {
      refuse(
          field,
          "has keys that cannot be sorted, because %s is not Comparable. Use strings or numbers as keys",
          key.getRawClass().getName());
    }
    if (subject.sortsKeys()
        && (container.isTypeOrSubTypeOf(LinkedHashMap.class)
            || container.hasRawClass(TimerMap.class))) {
      refuse(
          field,
          "is a %s, which would read back sorted by key. Declare a Map if the order does not matter, and otherwise a List",
          container.getRawClass().getSimpleName());
    }
  }

  private void checkProperty(
      JavaType owner, BeanPropertyWriter property, @Nullable BeanPropertyWriter enclosing) {
    if (property.willSuppressNulls()
        && !property.getType().isPrimitive()
        && property.getAnnotation(JsonInclude.class) == null) {
      String effect = effectOfOmitting(owner, property, enclosing);
      if (effect != null) {
        refuse(
            property,
            "is omitted when it is null, and %s. Annotate it with @JsonInclude(ALWAYS)",
            effect);
      }
    }
    if (mayInitializeClasses && omitsEmptyValue(property) && !defaultsToEmpty(owner, property)) {
      refuse(
          property,
          "is omitted when it is empty or zero, and may not read back so. Annotate it with @JsonInclude(ALWAYS)");
    }
    if (property.getAnnotation(JsonSerialize.class) == null) {
      check(property.getType(), property);
    }
  }

  private static boolean omitsEmptyValue(BeanPropertyWriter property) {
    JsonInclude own = property.getAnnotation(JsonInclude.class);
    JsonInclude rule = own != null ? own : property.getContextAnnotation(JsonInclude.class);
    // A class's NON_DEFAULT keeps nulls if it omits the field's initial value, which reads back.
    if (rule == null || !property.willSuppressNulls()) {
      return false;
    }
    JavaType type = property.getType();
    boolean hasLength = type.isContainerType() || type.hasRawClass(String.class);
    return switch (rule.value()) {
      case NON_EMPTY -> hasLength;
      case NON_DEFAULT -> hasLength || ClassUtil.primitiveType(type.getRawClass()) != null;
      default -> false;
    };
  }

  private boolean defaultsToEmpty(JavaType owner, BeanPropertyWriter property) {
    try {
      DeserializationContext context = newContext(null);
      return Objects.deepEquals(
          context.findContextualValueDeserializer(property.getType(), null).getEmptyValue(context),
          decodeProperty(owner, property, mapper.createObjectNode()));
    } catch (Exception classRefusesNulls) {
      // Its constructor receives zero for an absent primitive, and null for any other field.
      return property.getType().isPrimitive();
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
