package io.bowline.raft.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Derives the mappers for stored data and for a codec's options from a codec's mapper.
///
/// The codec's own mapper is never changed, because replicas of all releases must encode and decode
/// commands alike. The derived mappers add nothing to the JSON, so that an older release can read
/// their output.
final class JsonMappers {
  private JsonMappers() {}

  /// Returns a copy whose results depend only on the JSON, and not on the JVM that reads it.
  static ObjectMapper forStableDecoding(ObjectMapper mapper) {
    ObjectMapper copy = withoutNameTable(mapper);
    if (!choosesSetImplementation(mapper)) {
      copy.registerModule(
          new SimpleModule("bowline-ordered-sets")
              .addAbstractTypeMapping(Set.class, LinkedHashSet.class));
    }
    return copy;
  }

  /// Returns a copy that does not write properties whose value is null.
  static ObjectMapper omittingNulls(ObjectMapper mapper) {
    JsonInclude.Value inclusion = mapper.getSerializationConfig().getDefaultPropertyInclusion();
    return new ObjectMapper(mapper) {}.setDefaultPropertyInclusion(
        inclusion.withValueInclusion(JsonInclude.Include.NON_NULL));
  }

  /// Returns a copy for stable decoding that also reads as much of its own output as possible.
  static ObjectMapper forSnapshots(ObjectMapper mapper) {
    try {
      return forOwnOutput(forStableDecoding(mapper)).registerModule(computedPropertyOmitter());
    } catch (IllegalStateException _) {
      // Existing snapshots must still restore, and new ones are verified with any mapper.
      return mapper;
    }
  }

  /// Returns a copy that reads as much of the mapper's output as possible, into the same classes.
  ///
  /// @throws IllegalStateException if the mapper's factory cannot be copied
  static ObjectMapper forOwnOutput(ObjectMapper mapper) {
    ObjectMapper copy = withoutNameTable(mapper);
    // Jackson applies these limits only when it reads. A new builder has none on the document.
    JsonFactory factory = copy.getFactory();
    factory.setStreamReadConstraints(
        StreamReadConstraints.builder()
            .maxNameLength(Integer.MAX_VALUE)
            .maxStringLength(Integer.MAX_VALUE)
            .maxNumberLength(Integer.MAX_VALUE)
            .maxNestingDepth(
                Math.max(
                    factory.streamReadConstraints().getMaxNestingDepth(),
                    factory.streamWriteConstraints().getMaxNestingDepth()))
            .build());
    return copy.registerModule(
        new SimpleModule("bowline-skip-computed-properties")
            .setDeserializerModifier(new ComputedPropertySkipper(copy.getSerializationConfig())));
  }

  /// Like [#forOwnOutput], for table values and replies, whose subtypes may be unlisted.
  static ObjectMapper forStoredValues(ObjectMapper mapper) {
    ObjectMapper copy = forOwnOutput(mapper);
    // A new handler runs first, so it could overrule one of the application's.
    return copy.getDeserializationConfig().getProblemHandlers() == null
        ? copy.addHandler(new PermittedSubtypeHandler())
        : copy;
  }

  /// Returns a copy that writes only a value's own data, and writes it alike on every JDK.
  static ObjectMapper forStableEncoding(ObjectMapper mapper) {
    ObjectMapper copy = omittingNulls(mapper);
    // The digits of Double.toString and Float.toString changed in JDK 19.
    copy.enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER.mappedFeature());
    // Sort by name alone. The order of a constructor's properties depends on Jackson's version.
    copy.setConfig(
        copy.getSerializationConfig().without(MapperFeature.SORT_CREATOR_PROPERTIES_FIRST));
    return copy.registerModule(computedPropertyOmitter())
        .registerModule(JavaTimeJson.module())
        .registerModule(SetSortingSerializer.module(copy));
  }

  /// Returns a copy that also stores the types that only a checked codec accepts. Every type that
  /// an earlier release accepts keeps its bytes. An unchecked codec must not use the copy, because
  /// its writes must fail wherever they fail on a member of an earlier release.
  static ObjectMapper forCheckedTypes(ObjectMapper mapper) {
    ObjectMapper copy = new ObjectMapper(mapper) {};
    return copy.setAnnotationIntrospector(new ImplicitAnnotations())
        .setSubtypeResolver(new PermittedSubtypeResolver())
        .registerModule(JavaTimeJson.module())
        .registerModule(new OptionalJson())
        .registerModule(KeySortingSerializer.module())
        .registerModule(InitialValueWriter.module(copy));
  }

  static DeserializationContext newContext(ObjectMapper mapper, @Nullable JsonParser in) {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createInstance(mapper.getDeserializationConfig(), in, null);
  }

  @SuppressWarnings("deprecation") // A factory of another format than JSON may have no builder.
  private static ObjectMapper withoutNameTable(ObjectMapper mapper) {
    // Unlike copy(), the copy constructor accepts every subclass of ObjectMapper.
    ObjectMapper copy = new ObjectMapper(mapper) {};
    // Jackson's table of field names refuses ordinary map keys if their hashes collide. Whether
    // they do depends on a random seed and on the documents that were read before.
    copy.getFactory().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES);
    return copy;
  }

  private static SimpleModule computedPropertyOmitter() {
    return new SimpleModule("bowline-omit-computed-properties")
        .setSerializerModifier(new ComputedPropertyOmitter());
  }

  private static boolean choosesSetImplementation(ObjectMapper mapper) {
    JavaType set = mapper.constructType(Set.class);
    try {
      return !mapper
          .getDeserializationContext()
          .getFactory()
          .mapAbstractType(mapper.getDeserializationConfig(), set)
          .hasRawClass(Set.class);
    } catch (JsonMappingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the properties that Jackson derives from a record's methods, such as `isX()`.
  private static List<BeanPropertyDefinition> computedProperties(BeanDescription bean) {
    if (!bean.getBeanClass().isRecord()) {
      return List.of();
    }
    List<String> components =
        Stream.of(bean.getBeanClass().getRecordComponents()).map(RecordComponent::getName).toList();
    return bean.findProperties().stream()
        .filter(property -> property.hasGetter() && !property.hasConstructorParameter())
        .filter(property -> !components.contains(property.getInternalName()))
        .filter(property -> !components.contains(property.getGetter().getName()))
        .toList();
  }

  /// Omits computed properties, unless an annotation asks for them.
  private static final class ComputedPropertyOmitter extends BeanSerializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> properties) {
      JsonTypeInfo typeInfo = bean.getClassAnnotations().get(JsonTypeInfo.class);
      List<BeanPropertyWriter> kept = new ArrayList<>(properties);
      for (BeanPropertyDefinition computed : computedProperties(bean)) {
        boolean isTypeId = typeInfo != null && typeInfo.property().equals(computed.getName());
        if (!isTypeId && !computed.isExplicitlyIncluded()) {
          kept.removeIf(property -> property.getName().equals(computed.getName()));
        }
      }
      return kept;
    }
  }

  /// Skips computed properties, which tables and the snapshots of older releases contain.
  private static final class ComputedPropertySkipper extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1;

    private final SerializationConfig writing;

    ComputedPropertySkipper(SerializationConfig writing) {
      this.writing = writing;
    }

    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
      if (bean.getBeanClass().isRecord()) {
        for (BeanPropertyDefinition computed :
            computedProperties(writing.introspect(bean.getType()))) {
          builder.removeProperty(computed.getFullName());
          builder.addIgnorable(computed.getName());
        }
      }
      return builder;
    }
  }
}
