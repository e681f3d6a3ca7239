package io.bowline.raft.validation;

import io.bowline.raft.model.Reply;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Recognizes values that cannot change: the JDK's values and unmodifiable collections, protobuf
/// messages, and objects whose fields are final, if all their parts are such values too. Everything
/// else counts as mutable, also an object whose module hides its fields. Thread-safe.
public final class ImmutableValues {
  /// Ends the search in a cycle of objects.
  private static final int MAX_DEPTH = 32;

  private static final Set<Class<?>> JDK_VALUES =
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
          OptionalInt.class,
          OptionalLong.class,
          OptionalDouble.class,
          UUID.class,
          Currency.class,
          Locale.class);

  /// By name, because protobuf is optional.
  private static final Set<String> PROTOBUF_VALUES =
      Set.of("com.google.protobuf.AbstractMessageLite", "com.google.protobuf.ByteString");

  /// The fields that decide for each object of a class, or empty if all its objects are mutable.
  private static final ClassValue<Optional<List<Field>>> FIELDS =
      new ClassValue<>() {
        @Override
        protected Optional<List<Field>> computeValue(Class<?> type) {
          return fieldsToCheck(type);
        }
      };

  private ImmutableValues() {}

  public static boolean isImmutable(Object value) {
    return isImmutable(value, MAX_DEPTH);
  }

  private static boolean isImmutable(@Nullable Object value, int depth) {
    if (value == null || JDK_VALUES.contains(value.getClass())) {
      return true;
    }
    return depth > 0
        && switch (value) {
          case Reply reply ->
              reply.rejection().isPresent() || isImmutable(reply.value(reply.type()), depth - 1);
          case Optional<?> optional -> isImmutable(optional.orElse(null), depth - 1);
          case Collection<?> parts when isUnmodifiable(parts) -> areImmutable(parts, depth - 1);
          case Map<?, ?> map when isUnmodifiable(map) ->
              areImmutable(map.keySet(), depth - 1) && areImmutable(map.values(), depth - 1);
          default -> hasImmutableFields(value, depth - 1);
        };
  }

  /// Whether `List.of` or its like made the object. A read-only view does not count.
  private static boolean isUnmodifiable(Object collection) {
    return collection.getClass().getName().startsWith("java.util.ImmutableCollections$");
  }

  private static boolean areImmutable(Collection<?> parts, int depth) {
    return parts.stream().allMatch(part -> isImmutable(part, depth));
  }

  private static boolean hasImmutableFields(Object value, int depth) {
    List<Field> fields = FIELDS.get(value.getClass()).orElse(null);
    if (fields == null) {
      return false;
    }
    try {
      for (Field field : fields) {
        if (!isImmutable(field.get(value), depth)) {
          return false;
        }
      }
      return true;
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("a field that was made accessible is not", e);
    }
  }

  private static Optional<List<Field>> fieldsToCheck(Class<?> type) {
    if (type.isArray()) {
      return Optional.empty();
    }
    if (Enum.class.isAssignableFrom(type) || type.getPackageName().equals("java.time")) {
      return Optional.of(List.of());
    }
    List<Field> fields = new ArrayList<>();
    for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
      if (PROTOBUF_VALUES.contains(owner.getName())) {
        return Optional.of(List.of());
      }
      fields.addAll(List.of(owner.getDeclaredFields()));
    }
    fields.removeIf(field -> Modifier.isStatic(field.getModifiers()));
    if (!fields.stream().allMatch(field -> Modifier.isFinal(field.getModifiers()))) {
      return Optional.empty();
    }
    fields.removeIf(field -> field.getType().isPrimitive() || JDK_VALUES.contains(field.getType()));
    return fields.stream().allMatch(Field::trySetAccessible)
        ? Optional.of(List.copyOf(fields))
        : Optional.empty();
  }
}
