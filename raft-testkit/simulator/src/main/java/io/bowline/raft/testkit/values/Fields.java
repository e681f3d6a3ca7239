package io.bowline.raft.testkit.values;

import io.bowline.raft.model.Command;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Turns a user's value into nested maps by reflection, to stand in for a missing `equals` or
/// `toString`. A part that has the method stays whole, because a user's `toString` may hide a
/// secret. A value of too many parts, such as a cycle, ends in a [StackOverflowError].
public final class Fields {
  /// A shared part is expanded once for each path to it, so a small graph can be endless.
  private static final int MAX_PARTS = 10_000;

  private static final String NOT_COMPARED = "(not compared)";

  private enum Mode {
    TO_STRING,
    EQUALS,
    CERTAIN_EQUALS
  }

  private final Mode mode;
  private int partsLeft = MAX_PARTS;

  private Fields(Mode mode) {
    this.mode = mode;
  }

  public static @Nullable Object forEquals(@Nullable Object value) {
    return new Fields(Mode.EQUALS).convert(value);
  }

  /// Like [#forEquals], but all objects of classes without `equals` are alike.
  public static @Nullable Object forCertainEquals(@Nullable Object value) {
    return new Fields(Mode.CERTAIN_EQUALS).convert(value);
  }

  static @Nullable Object forToString(@Nullable Object value) {
    return new Fields(Mode.TO_STRING).convert(value);
  }

  private @Nullable Object convert(@Nullable Object value) {
    Map<@Nullable Object, @Nullable Object> parts = new LinkedHashMap<>();
    if (--partsLeft < 0) {
      throw new StackOverflowError("the value has over " + MAX_PARTS + " parts");
    } else if (value == null) {
      return null;
    } else if (value instanceof byte[] bytes) {
      return mode == Mode.TO_STRING ? ValueText.quote(bytes) : ByteBuffer.wrap(bytes);
    } else if (value instanceof Optional<?> optional) {
      return convert(optional.orElse(null));
    } else if (value instanceof Set<?> set) {
      return new LinkedHashSet<>(set.stream().map(this::convert).toList());
    } else if (value instanceof Collection<?> list) {
      // Another collection, such as a priority queue, has no equals and no fixed order.
      return mode == Mode.CERTAIN_EQUALS && !(list instanceof List)
          ? NOT_COMPARED
          : convert(list.toArray());
    } else if (value instanceof Command command) {
      parts.put(command.type().name(), convert(command.request(command.type())));
    } else if (value instanceof Map<?, ?> map && mode == Mode.CERTAIN_EQUALS) {
      // Keys that are not compared would overwrite each other, in any order.
      map.forEach((key, entry) -> parts.put(Arrays.asList(convert(key), convert(entry)), true));
    } else if (value instanceof Map<?, ?> map) {
      map.forEach((key, entry) -> parts.put(convert(key), convert(entry)));
    } else if (value.getClass().isArray()) {
      for (int i = 0; i < Array.getLength(value); i++) {
        parts.put(i, convert(Array.get(value, i)));
      }
    } else {
      return convertObject(value);
    }
    return parts;
  }

  private Object convertObject(Object value) {
    Map<String, @Nullable Object> parts = new LinkedHashMap<>();
    try {
      if (isWritten(
          mode == Mode.TO_STRING
              ? value.getClass().getMethod("toString")
              : value.getClass().getMethod("equals", Object.class))) {
        return value;
      } else if (mode == Mode.CERTAIN_EQUALS && !(value instanceof Record)) {
        return NOT_COMPARED;
      }
      parts.put("class", value.getClass().getSimpleName());
      for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
        for (Field field : type.getDeclaredFields()) {
          boolean isState = (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
          if (isState && !field.isSynthetic()) {
            field.setAccessible(true);
            parts.put(field.getName(), convert(field.get(value)));
          }
        }
      }
      return parts;
    } catch (ReflectiveOperationException | InaccessibleObjectException _) {
      return value instanceof Record ? value : parts;
    }
  }

  /// The methods that the compiler generates for a record are final.
  private static boolean isWritten(Method method) {
    Class<?> owner = method.getDeclaringClass();
    return owner != Object.class && !(owner.isRecord() && Modifier.isFinal(method.getModifiers()));
  }
}
