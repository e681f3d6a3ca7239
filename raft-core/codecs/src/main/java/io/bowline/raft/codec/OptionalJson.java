package io.bowline.raft.codec;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import com.fasterxml.jackson.databind.ser.std.ReferenceTypeSerializer;
import com.fasterxml.jackson.databind.type.ReferenceType;
import com.fasterxml.jackson.databind.type.TypeBindings;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.type.TypeModifier;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.lang.reflect.Type;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Writes an `Optional` as its content or as null, and reads null and an absent component as empty.
/// Jackson's own module for this would be a further dependency of every application.
final class OptionalJson extends SimpleModule {
  private static final long serialVersionUID = 1;

  @Override
  public void setupModule(SetupContext context) {
    context.addTypeModifier(
        new TypeModifier() {
          @Override
          public JavaType modifyType(
              JavaType type, Type declared, TypeBindings bindings, TypeFactory types) {
            return type.hasRawClass(Optional.class) && !type.isReferenceType()
                ? ReferenceType.upgradeFrom(type, type.containedTypeOrUnknown(0))
                : type;
          }
        });
    context.addSerializers(
        new Serializers.Base() {
          @Override
          public @Nullable JsonSerializer<?> findReferenceSerializer(
              SerializationConfig config,
              ReferenceType type,
              BeanDescription bean,
              TypeSerializer ids,
              JsonSerializer<Object> content) {
            return type.hasRawClass(Optional.class) ? new Writer(type, ids, content) : null;
          }
        });
    context.addDeserializers(
        new Deserializers.Base() {
          @Override
          public @Nullable JsonDeserializer<?> findReferenceDeserializer(
              ReferenceType type,
              DeserializationConfig config,
              BeanDescription bean,
              TypeDeserializer ids,
              JsonDeserializer<?> content) {
            return type.hasRawClass(Optional.class) ? new Reader(type, ids, content) : null;
          }
        });
  }

  private static final class Writer extends ReferenceTypeSerializer<Optional<?>> {
    private static final long serialVersionUID = 1;

    Writer(ReferenceType type, TypeSerializer ids, JsonSerializer<Object> content) {
      super(type, false, ids, content);
    }

    Writer(Writer base, BeanProperty property, TypeSerializer ids, JsonSerializer<?> content) {
      super(base, property, ids, content, null, null, false);
    }

    @Override
    protected Writer withResolved(
        BeanProperty property,
        TypeSerializer ids,
        JsonSerializer<?> content,
        NameTransformer unwrapper) {
      return new Writer(this, property, ids, content);
    }

    /// A class's field would read back as null if it were omitted.
    @Override
    public boolean isEmpty(SerializerProvider provider, Optional<?> value) {
      return value.isEmpty()
          && _property != null
          && _property.getMember().getDeclaringClass().isRecord();
    }

    /// At the top level, Jackson 2.21.0 would write a subtype with its interface's serializer.
    @Override
    protected boolean _useStatic(
        SerializerProvider provider, BeanProperty property, JavaType content) {
      return false;
    }

    /// No accepted annotation omits a present value.
    @Override
    public Writer withContentInclusion(Object omitted, boolean omitsNull) {
      return this;
    }

    @Override
    protected boolean _isValuePresent(Optional<?> value) {
      return value.isPresent();
    }

    @Override
    protected Object _getReferenced(Optional<?> value) {
      return value.orElseThrow();
    }

    @Override
    protected @Nullable Object _getReferencedIfPresent(Optional<?> value) {
      return value.orElse(null);
    }
  }

  private static final class Reader extends ReferenceTypeDeserializer<Optional<?>> {
    private static final long serialVersionUID = 1;

    Reader(JavaType type, TypeDeserializer ids, JsonDeserializer<?> content) {
      super(type, null, ids, content);
    }

    @Override
    protected Reader withResolved(TypeDeserializer ids, JsonDeserializer<?> content) {
      return new Reader(_fullType, ids, content);
    }

    @Override
    public Optional<?> getNullValue(DeserializationContext context) {
      return Optional.empty();
    }

    @Override
    public Optional<?> referenceValue(@Nullable Object content) {
      return Optional.ofNullable(content);
    }

    @Override
    public Optional<?> updateReference(Optional<?> old, @Nullable Object content) {
      return referenceValue(content);
    }

    @Override
    public @Nullable Object getReferenced(Optional<?> value) {
      return value.orElse(null);
    }
  }
}
