package io.bowline.raft.codec;

import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.ser.ContainerSerializer;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import org.jspecify.annotations.Nullable;

/// Wraps Jackson's serializer of a collection or a map, so that annotations still apply to it.
abstract class ContainerDecorator<T> extends ContainerSerializer<T>
    implements ContextualSerializer {
  private static final long serialVersionUID = 1;

  final JavaType type;
  final transient JsonSerializer<T> standard;

  @SuppressWarnings("unchecked") // Jackson created the serializer for this type.
  ContainerDecorator(JavaType type, JsonSerializer<?> standard) {
    super(type);
    this.type = type;
    this.standard = (JsonSerializer<T>) standard;
  }

  /// Returns a decorator like this one, around another serializer.
  abstract ContainerDecorator<T> around(JsonSerializer<?> other);

  @Override
  public JsonSerializer<?> createContextual(SerializerProvider provider, BeanProperty property)
      throws JsonMappingException {
    return around(provider.handlePrimaryContextualization(standard, property));
  }

  /// Jackson calls this for a property whose elements have type IDs.
  @Override
  protected ContainerSerializer<?> _withValueTypeSerializer(TypeSerializer types) {
    return standard instanceof ContainerSerializer<?> container
        ? around(container.withValueTypeSerializer(types))
        : this;
  }

  @Override
  public JavaType getContentType() {
    return type.getContentType();
  }

  @Override
  public @Nullable JsonSerializer<?> getContentSerializer() {
    return standard instanceof ContainerSerializer<?> container
        ? container.getContentSerializer()
        : null;
  }

  @Override
  public boolean hasSingleElement(T value) {
    return standard instanceof ContainerSerializer<T> container
        && container.hasSingleElement(value);
  }

  @Override
  public boolean isEmpty(SerializerProvider provider, T value) {
    return standard.isEmpty(provider, value);
  }

  /// A snapshot turns this feature off, because it must keep the order of maps and sets.
  static boolean sorts(SerializerProvider provider) {
    return provider.isEnabled(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);
  }
}
