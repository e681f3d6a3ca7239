package io.bowline.raft.codec;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.jsontype.TypeIdResolver;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Resolves the type ID of a permitted subtype that `@JsonSubTypes` omits. Jackson writes such a
/// value, but cannot read it.
///
/// Jackson calls a handler only for an ID that is unknown and has no `defaultImpl`. Every value
/// that an earlier release can read therefore keeps its class.
final class PermittedSubtypeHandler extends DeserializationProblemHandler {
  @Override
  public @Nullable JavaType handleUnknownTypeId(
      DeserializationContext context, JavaType base, String id, TypeIdResolver ids, String error) {
    if (!isNamed(ids.getMechanism())) {
      return null;
    }
    List<Class<?>> matches =
        permittedSubtypes(base.getRawClass())
            .filter(subtype -> id.equals(ids.idFromValueAndType(null, subtype)))
            .toList();
    return matches.size() == 1 ? context.constructSpecializedType(base, matches.getFirst()) : null;
  }

  static boolean isNamed(JsonTypeInfo.Id mechanism) {
    return mechanism == JsonTypeInfo.Id.NAME || mechanism == JsonTypeInfo.Id.SIMPLE_NAME;
  }

  /// Returns the concrete classes below a sealed type, at any depth, without initializing them.
  static Stream<Class<?>> permittedSubtypes(Class<?> type) {
    // An enum is sealed, and may be abstract, if one of its constants has a body.
    if (!type.isSealed() || type.isEnum()) {
      return Stream.empty();
    }
    return Stream.of(type.getPermittedSubclasses())
        .flatMap(subtype -> Stream.concat(Stream.of(subtype), permittedSubtypes(subtype)))
        .filter(subtype -> subtype.isEnum() || !Modifier.isAbstract(subtype.getModifiers()))
        .distinct();
  }
}
