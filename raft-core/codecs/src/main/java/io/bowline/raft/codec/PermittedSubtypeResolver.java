package io.bowline.raft.codec;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.SubtypeResolver;
import com.fasterxml.jackson.databind.jsontype.impl.StdSubtypeResolver;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Adds the permitted subtypes that `@JsonSubTypes` omits to those that Jackson reads by name. A
/// listed subtype gains no second name, because a member of an earlier release could not decode a
/// command with that name. Jackson needs no list to write a subtype.
final class PermittedSubtypeResolver extends StdSubtypeResolver {
  private static final long serialVersionUID = 1;

  @Override
  public SubtypeResolver copy() {
    return this;
  }

  @Override
  public Collection<NamedType> collectAndResolveSubtypesByTypeId(
      MapperConfig<?> config, AnnotatedClass base) {
    return withPermittedIfNamed(
        config, base.getRawType(), null, super.collectAndResolveSubtypesByTypeId(config, base));
  }

  @Override
  public Collection<NamedType> collectAndResolveSubtypesByTypeId(
      MapperConfig<?> config, @Nullable AnnotatedMember property, JavaType base) {
    return withPermittedIfNamed(
        config,
        base.getRawClass(),
        property,
        super.collectAndResolveSubtypesByTypeId(config, property, base));
  }

  private static Collection<NamedType> withPermittedIfNamed(
      MapperConfig<?> config,
      Class<?> base,
      @Nullable AnnotatedMember property,
      Collection<NamedType> listed) {
    JsonTypeInfo.Value info = typeInfo(config, base, property);
    return info != null && PermittedSubtypeHandler.isNamed(info.getIdType())
        ? withPermitted(config, base, listed)
        : listed;
  }

  static List<NamedType> withPermitted(
      MapperConfig<?> config, Class<?> base, Collection<NamedType> listed) {
    AnnotationIntrospector annotations = config.getAnnotationIntrospector();
    List<NamedType> all = new ArrayList<>(listed);
    PermittedSubtypeHandler.permittedSubtypes(base)
        .filter(subtype -> listed.stream().noneMatch(it -> it.getType() == subtype))
        .map(
            subtype -> new NamedType(subtype, annotations.findTypeName(classInfo(config, subtype))))
        .forEach(all::add);
    return all;
  }

  /// Returns null if the JSON has no type ID, neither written nor deduced.
  static JsonTypeInfo.@Nullable Value typeInfo(
      MapperConfig<?> config, Class<?> type, @Nullable AnnotatedMember property) {
    AnnotationIntrospector annotations = config.getAnnotationIntrospector();
    JsonTypeInfo.Value info =
        property == null ? null : annotations.findPolymorphicTypeInfo(config, property);
    if (info == null) {
      info = annotations.findPolymorphicTypeInfo(config, classInfo(config, type));
    }
    return JsonTypeInfo.Value.isEnabled(info) ? info : null;
  }

  private static AnnotatedClass classInfo(MapperConfig<?> config, Class<?> type) {
    return config.introspectClassAnnotations(type).getClassInfo();
  }
}
