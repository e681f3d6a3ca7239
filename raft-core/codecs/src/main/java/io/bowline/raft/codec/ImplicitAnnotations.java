package io.bowline.raft.codec;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.lang.annotation.Annotation;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Supplies the annotations that a sealed type and an `Optional` component would otherwise need. It
/// supplies none where the application says how a value is read or written, because earlier
/// releases accept such a type, and its bytes must not change.
final class ImplicitAnnotations extends JacksonAnnotationIntrospector {
  private static final long serialVersionUID = 1;

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  private interface SealedType {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NONE)
  private interface PropertyWithOwnFormat {}

  /// An earlier version of a record can then read the value until a new component is present.
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  private interface OptionalComponent {}

  @Override
  protected <A extends Annotation> @Nullable A _findAnnotation(Annotated target, Class<A> type) {
    A declared = super._findAnnotation(target, type);
    if (declared != null || (type != JsonTypeInfo.class && type != JsonInclude.class)) {
      return declared;
    }
    return switch (target) {
      case AnnotatedClass owner when needsTypeId(owner.getRawType()) ->
          SealedType.class.getAnnotation(type);
      case AnnotatedMember member when suppressesTypeId(member) ->
          PropertyWithOwnFormat.class.getAnnotation(type);
      case AnnotatedMember member
          when member.getRawType() == Optional.class
              && member.getDeclaringClass().isRecord()
              && !member.hasAnnotation(JsonSerialize.class) ->
          OptionalComponent.class.getAnnotation(type);
      default -> null;
    };
  }

  @Override
  public JavaType refineSerializationType(MapperConfig<?> config, Annotated target, JavaType type)
      throws JsonMappingException {
    return hideElementType(target, super.refineSerializationType(config, target, type));
  }

  @Override
  public JavaType refineDeserializationType(MapperConfig<?> config, Annotated target, JavaType type)
      throws JsonMappingException {
    JavaType refined = super.refineDeserializationType(config, target, type);
    // For a constructor's parameter, Jackson falls back on the type ID of its class.
    return target instanceof AnnotatedParameter parameter
            && needsTypeId(refined.getRawClass())
            && suppressesTypeId(parameter)
        ? TypeFactory.unknownType()
        : hideElementType(target, refined);
  }

  /// Jackson takes the type IDs of elements from their class, even if the property wants none.
  private static JavaType hideElementType(Annotated target, JavaType type) {
    return target instanceof AnnotatedMember property
            && hasElements(type)
            && suppressesTypeId(property)
            && needsTypeId(type.getContentType().getRawClass())
        ? type.withContentType(TypeFactory.unknownType().withHandlersFrom(type.getContentType()))
        : type;
  }

  /// Returns whether this class supplies the type's `@JsonTypeInfo`.
  static boolean needsTypeId(Class<?> type) {
    return type.isSealed()
        && Modifier.isAbstract(type.getModifiers())
        && !type.isEnum()
        && !AcceptedJson.isBuiltIn(type)
        && Stream.concat(Stream.of(type.getDeclaredMethods()), Stream.of(type.getMethods()))
            .noneMatch(it ->
                it.isAnnotationPresent(JsonCreator.class)
                    || it.isAnnotationPresent(JsonValue.class))
        && ClassUtil.findRawSuperTypes(type, null, true).stream()
            .noneMatch(it ->
                it.isAnnotationPresent(JsonTypeInfo.class)
                    || it.isAnnotationPresent(JsonDeserialize.class));
  }

  private static boolean suppressesTypeId(AnnotatedMember property) {
    if (property.hasAnnotation(JsonTypeInfo.class)
        || !(hasOwnReader(property) || hasOwnWriter(property))) {
      return false;
    }
    JavaType type = typeOf(property);
    return needsTypeId((hasElements(type) ? type.getContentType() : type).getRawClass());
  }

  private static boolean hasElements(JavaType type) {
    return type.hasContentType() && !type.isArrayType();
  }

  private static JavaType typeOf(AnnotatedMember member) {
    return member instanceof AnnotatedMethod setter && setter.getParameterCount() == 1
        ? setter.getParameterType(0)
        : member.getType();
  }

  /// Returns whether the application reads a property's value, or its elements.
  static boolean hasOwnReader(AnnotatedMember property) {
    JsonDeserialize how = property.getAnnotation(JsonDeserialize.class);
    return how != null
        && (isAnySet(
                how.using(),
                how.converter(),
                how.contentUsing(),
                how.contentConverter(),
                how.contentAs())
            || (isAnySet(how.as()) && !typeOf(property).isContainerType()));
  }

  /// Returns whether the application writes a class's or property's value, or its elements.
  static boolean hasOwnWriter(Annotated target) {
    JsonSerialize how = target.getAnnotation(JsonSerialize.class);
    return how != null
        && isAnySet(how.using(), how.converter(), how.contentUsing(), how.contentConverter());
  }

  /// An attribute that is not set holds `Void` or one of Jackson's `None` classes.
  static boolean isAnySet(Class<?>... attributes) {
    return Stream.of(attributes)
        .anyMatch(it -> it != Void.class && !it.getSimpleName().equals("None"));
  }
}
