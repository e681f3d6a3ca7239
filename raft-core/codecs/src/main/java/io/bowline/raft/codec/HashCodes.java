package io.bowline.raft.codec;

import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Recognizes the hash codes that differ between JVMs, and so reorder a `HashSet`.
final class HashCodes {
  /// The components of a record whose hash code may be the implicit one, and otherwise none.
  private static final ClassValue<List<RecordComponent>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          return type.isRecord() && !declaresOwn(type, "hashCode")
              ? List.of(type.getRecordComponents())
              : List.of();
        }
      };

  private HashCodes() {}

  static List<RecordComponent> hashedComponents(Class<?> type) {
    return COMPONENTS.get(type);
  }

  /// Returns whether the hash code is certain to include that of an enum, or of a currency.
  static boolean includesEnum(@Nullable Object value) {
    return switch (value) {
      case Enum<?> _, Currency _ -> true;
      case Optional<?> optional -> includesEnum(optional.orElse(null));
      case Record record -> includesEnum(hashedValues(record));
      // The application's own collection may have a hash code that is the same in every JVM.
      case Collection<?> all
          when (all instanceof List || all instanceof Set)
              && AcceptedJson.isBuiltIn(all.getClass()) ->
          all.stream().anyMatch(HashCodes::includesEnum);
      case null, default -> false;
    };
  }

  /// A declared method can be final too, so this repeats the JDK's computation to be certain.
  private static List<@Nullable Object> hashedValues(Record record) {
    List<@Nullable Object> values = new ArrayList<>();
    int hash = 0;
    for (RecordComponent component : hashedComponents(record.getClass())) {
      values.add(StateComparison.invoke(component.getAccessor(), record));
      hash = 31 * hash + Objects.hashCode(values.getLast());
    }
    return hash == record.hashCode() ? values : List.of();
  }

  /// Returns whether a class overrides `hashCode` or `toString` in its source. A record's implicit
  /// methods are final, and reflection shows no other difference.
  static boolean declaresOwn(Class<?> type, String name) {
    return Arrays.stream(type.getMethods())
        .filter(method -> method.getName().equals(name) && method.getParameterCount() == 0)
        .anyMatch(method ->
            method.getDeclaringClass() != Object.class
                && method.getDeclaringClass() != Enum.class
                && !(type.isRecord() && Modifier.isFinal(method.getModifiers())));
  }
}
