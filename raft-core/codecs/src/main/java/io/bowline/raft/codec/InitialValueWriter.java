package io.bowline.raft.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import io.bowline.raft.validation.DeferredChecks;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes the null of a field that has an initial value, where the mapper omits other nulls. The
/// field would otherwise read back as that value. Thread-safe.
final class InitialValueWriter extends BeanPropertyWriter {
  private static final long serialVersionUID = 1;

  private final ObjectMapper mapper;
  private final JavaType owner;

  /// Null until the first write, because finding out initializes the application's class.
  private volatile @Nullable Boolean hasInitialValue;

  private InitialValueWriter(BeanPropertyWriter standard, ObjectMapper mapper, JavaType owner) {
    super(standard);
    this.mapper = mapper;
    this.owner = owner;
  }

  /// Returns the module to register with `mapper`.
  static SimpleModule module(ObjectMapper mapper) {
    return new SimpleModule("bowline-initial-values")
        .setSerializerModifier(
            new BeanSerializerModifier() {
              private static final long serialVersionUID = 1;

              @Override
              public List<BeanPropertyWriter> changeProperties(
                  SerializationConfig config,
                  BeanDescription bean,
                  List<BeanPropertyWriter> properties) {
                // Earlier releases accept a field's own @JsonInclude, so it keeps its effect.
                properties.replaceAll(it ->
                    omitsNull(it)
                            && !bean.isRecordType()
                            && it.getAnnotation(JsonInclude.class) == null
                            && !it.isUnwrapping()
                            && !it.isVirtual()
                        ? new InitialValueWriter(it, mapper, bean.getType())
                        : it);
                return properties;
              }
            });
  }

  @Override
  public void serializeAsField(Object bean, JsonGenerator out, SerializerProvider provider)
      throws Exception {
    Boolean known = hasInitialValue;
    if (known == null) {
      known = hasInitialValue(mapper, owner, this);
      // In a static initializer, the initial value may be a constant that is not assigned yet.
      hasInitialValue = DeferredChecks.isInStaticInitializer() ? null : known;
    }
    if (known && get(bean) == null) {
      out.writeNullField(getName());
    } else {
      super.serializeAsField(bean, out, provider);
    }
  }

  /// Jackson calls this for `@JsonUnwrapped`, and the inherited method would throw.
  @Override
  protected BeanPropertyWriter _new(PropertyName name) {
    return new BeanPropertyWriter(this, name) {};
  }

  static boolean omitsNull(BeanPropertyWriter property) {
    return property.willSuppressNulls() && !property.getType().isPrimitive();
  }

  /// Decodes a value with and without the null, because reflection does not show initializers.
  static boolean hasInitialValue(ObjectMapper mapper, JavaType owner, BeanPropertyWriter property) {
    JsonNode withNull = mapper.createObjectNode().putNull(property.getName());
    try {
      return property.get(decode(mapper, owner, mapper.createObjectNode())) != null
          && property.get(decode(mapper, owner, withNull)) == null;
    } catch (Exception _) {
      // The class refuses nulls.
      return false;
    }
  }

  /// Unlike `readValue`, this needs no type ID.
  static Object decode(ObjectMapper mapper, JavaType type, JsonNode json) throws Exception {
    try (JsonParser in = mapper.treeAsTokens(json)) {
      in.nextToken();
      DeserializationContext context = JsonMappers.newContext(mapper, in);
      return context.findContextualValueDeserializer(type, null).deserialize(in, context);
    }
  }
}
