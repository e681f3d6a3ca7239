package io.bowline.raft.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.type.MapType;
import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Sorts a map by the text of its keys if those are accepted but not comparable, as currencies are.
final class KeySortingSerializer extends ContainerDecorator<Map<?, ?>> {
  private static final long serialVersionUID = 1;

  private KeySortingSerializer(JavaType type, JsonSerializer<?> standard) {
    super(type, standard);
  }

  static SimpleModule module() {
    return new SimpleModule("bowline-sorted-keys")
        .setSerializerModifier(
            new BeanSerializerModifier() {
              private static final long serialVersionUID = 1;

              @Override
              public JsonSerializer<?> modifyMapSerializer(
                  SerializationConfig config,
                  MapType type,
                  BeanDescription bean,
                  JsonSerializer<?> standard) {
                JavaType key = type.getKeyType();
                return AcceptedJson.isKey(key.getRawClass())
                        && !key.isTypeOrSubTypeOf(Comparable.class)
                    ? new KeySortingSerializer(type, standard)
                    : standard;
              }
            });
  }

  @Override
  KeySortingSerializer around(JsonSerializer<?> other) {
    return new KeySortingSerializer(type, other);
  }

  @Override
  public void serialize(Map<?, ?> map, JsonGenerator out, SerializerProvider provider)
      throws IOException {
    standard.serialize(sorted(map, provider), out, provider);
  }

  @Override
  public void serializeWithType(
      Map<?, ?> map, JsonGenerator out, SerializerProvider provider, TypeSerializer types)
      throws IOException {
    standard.serializeWithType(sorted(map, provider), out, provider, types);
  }

  private static Map<?, ?> sorted(Map<?, ?> map, SerializerProvider provider) {
    if (!sorts(provider) || map instanceof SortedMap) {
      return map;
    }
    Map<Object, Object> sorted = new TreeMap<>(Comparator.comparing(Object::toString));
    sorted.putAll(map);
    return sorted;
  }
}
