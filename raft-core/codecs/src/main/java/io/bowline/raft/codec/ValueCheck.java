package io.bowline.raft.codec;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.validation.LossyWrites;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Finds a value that would read back changed although its type is accepted, such as a map with a
/// comparator. [JsonTypeChecker] composes one from the declared types, which Jackson's serializers
/// no longer know. Most types need none, and get [#NONE].
///
/// The text of a problem is a stored format, because it is the reason of a rejection below feature
/// level 5.
///
/// A check runs after the value has been encoded, so the value has no cycle. Thread-safe.
@FunctionalInterface
@SuppressWarnings("ReferenceEquality") // NONE is recognized by its identity.
interface ValueCheck {
  ValueCheck NONE = _ -> {};

  void check(@Nullable Object value);

  default ValueCheck and(ValueCheck next) {
    if (this == NONE || next == NONE) {
      return this == NONE ? next : this;
    }
    return value -> {
      check(value);
      next.check(value);
    };
  }

  /// Returns a check that applies this one to a part of a value that is not null.
  default ValueCheck ofPart(Function<Object, @Nullable Object> part) {
    return this == NONE
        ? NONE
        : value -> {
          if (value != null) {
            check(part.apply(value));
          }
        };
  }

  /// Returns a check that applies this one to a container's elements, or to a map's values.
  default ValueCheck ofElements() {
    return this == NONE
        ? NONE
        : value -> {
          switch (value) {
            case Map<?, ?> map -> map.values().forEach(this::check);
            case Collection<?> elements -> elements.forEach(this::check);
            case Object[] array -> Arrays.asList(array).forEach(this::check);
            case Optional<?> optional -> optional.ifPresent(this::check);
            case null, default -> {}
          }
        };
  }

  /// Returns a check that applies this one to the instances of exactly one class.
  default ValueCheck ofClass(Class<?> type) {
    return this == NONE
        ? NONE
        : value -> {
          if (value != null && value.getClass() == type) {
            check(value);
          }
        };
  }

  /// Returns a check for values that no release stores: see [LossyWrites#refusal].
  static ValueCheck refusing(Predicate<@Nullable Object> isLossy, String problem) {
    return value -> {
      if (isLossy.test(value)) {
        throw LossyWrites.refusal(problem);
      }
    };
  }

  /// Returns a check for values that earlier releases store: see [LossyWrites#report].
  static ValueCheck reporting(Predicate<@Nullable Object> isLossy, String problem) {
    AtomicBoolean hasWarned = new AtomicBoolean();
    return value -> {
      if (isLossy.test(value)) {
        LossyWrites.report(problem);
        if (!hasWarned.getAndSet(true)) {
          GuardedLogger.of(JacksonCodec.class)
              .warn(null, "a command wrote a value that reads back changed: " + problem);
        }
      }
    };
  }
}
