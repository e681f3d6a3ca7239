package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.type.WritableTypeId;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.type.CollectionType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Sorts the sets whose iteration order differs between JVMs: those of `Set.of` and `Set.copyOf`,
/// and a `HashSet` of enums or of records that contain one. It matches the exact class, because
/// every other collection must keep the bytes that earlier releases wrote.
///
/// Elements need not be comparable. Jackson's own serializer writes the set to a buffer, and the
/// elements are then sorted by their JSON text.
final class SetSortingSerializer extends ContainerDecorator<Collection<?>> {
  private static final long serialVersionUID = 1;

  private static final List<Class<?>> RANDOMIZED_SETS =
      List.of(Set.of(1, 2).getClass(), Set.of(1, 2, 3).getClass());

  /// Null comes first, as it does in a `HashSet`.
  private static final Comparator<String> ORDER =
      Comparator.comparing((String json) -> !json.equals("null"))
          .thenComparing(Comparator.naturalOrder());

  private static final ObjectMapper SPLITTER = JsonMappers.forOwnOutput(new ObjectMapper());

  private final ObjectMapper mapper;

  private SetSortingSerializer(ObjectMapper mapper, JavaType type, JsonSerializer<?> standard) {
    super(type, standard);
    this.mapper = mapper;
  }

  /// Returns the module to register with `mapper`.
  static SimpleModule module(ObjectMapper mapper) {
    return new SimpleModule("bowline-sorted-sets")
        .setSerializerModifier(
            new BeanSerializerModifier() {
              private static final long serialVersionUID = 1;

              @Override
              public JsonSerializer<?> modifyCollectionSerializer(
                  SerializationConfig config,
                  CollectionType type,
                  BeanDescription bean,
                  JsonSerializer<?> standard) {
                return type.isTypeOrSuperTypeOf(HashSet.class)
                        || RANDOMIZED_SETS.contains(type.getRawClass())
                    ? new SetSortingSerializer(mapper, type, standard)
                    : standard;
              }
            });
  }

  @Override
  SetSortingSerializer around(JsonSerializer<?> other) {
    return new SetSortingSerializer(mapper, type, other);
  }

  @Override
  public void serialize(Collection<?> value, JsonGenerator out, SerializerProvider provider)
      throws IOException {
    if (!needsSorting(value, provider)) {
      standard.serialize(value, out, provider);
      return;
    }
    out.writeStartArray();
    writeSortedElements(value, out, provider);
    out.writeEndArray();
  }

  @Override
  public void serializeWithType(
      Collection<?> value, JsonGenerator out, SerializerProvider provider, TypeSerializer types)
      throws IOException {
    if (!needsSorting(value, provider)) {
      standard.serializeWithType(value, out, provider, types);
      return;
    }
    WritableTypeId id = types.writeTypePrefix(out, types.typeId(value, JsonToken.START_ARRAY));
    writeSortedElements(value, out, provider);
    types.writeTypeSuffix(out, id);
  }

  private static boolean needsSorting(Collection<?> value, SerializerProvider provider) {
    if (value.size() < 2 || !sorts(provider)) {
      return false;
    }
    return value.getClass() == HashSet.class
        ? value.stream().anyMatch(HashCodes::includesEnum)
        : RANDOMIZED_SETS.contains(value.getClass());
  }

  private void writeSortedElements(
      Collection<?> set, JsonGenerator out, SerializerProvider provider) throws IOException {
    ByteArrayOutputStream array = new ByteArrayOutputStream();
    ObjectIdDetector buffer = new ObjectIdDetector(mapper.createGenerator(array), out);
    // Start at the set's own depth, so that Jackson's nesting limit covers the whole value.
    // Otherwise a cycle overflows the stack, and a value can be too deep to decode.
    int depth = Math.max(0, out.getOutputContext().getNestingDepth() - 1);
    try (buffer) {
      for (int i = 0; i < depth; i++) {
        buffer.writeStartArray();
      }
      standard.serialize(set, buffer, provider);
    }
    List<String> elements = split(array.toString(UTF_8).substring(depth));
    if (!buffer.hasObjectIds) {
      elements.sort(ORDER);
    }
    for (String element : elements) {
      out.writeRawValue(element);
    }
  }

  /// Returns the text of each element of a JSON array without white space, and ignores what follows
  /// the array.
  private static List<String> split(String array) throws IOException {
    List<String> elements = new ArrayList<>();
    // Jackson refuses half a surrogate pair in a key, and only the offsets are needed.
    try (JsonParser in = SPLITTER.createParser(array.replace("\\uD", "\\u0").toCharArray())) {
      in.nextToken();
      while (in.nextToken() != JsonToken.END_ARRAY) {
        int start = (int) in.currentTokenLocation().getCharOffset();
        in.skipChildren().finishToken();
        elements.add(array.substring(start, (int) in.currentLocation().getCharOffset()));
      }
    }
    return elements;
  }

  /// Detects the IDs of `@JsonIdentityInfo`. A set with such IDs must not be sorted, because a
  /// reference that precedes its object may not decode.
  private static final class ObjectIdDetector extends JsonGeneratorDelegate {
    private final JsonGenerator enclosing;
    private boolean hasObjectIds;

    ObjectIdDetector(JsonGenerator buffer, JsonGenerator enclosing) {
      super(buffer);
      this.enclosing = enclosing;
    }

    /// Jackson calls this before it writes an ID. An enclosing set must detect the ID too.
    @Override
    public boolean canWriteObjectId() {
      hasObjectIds = true;
      return enclosing.canWriteObjectId();
    }
  }
}
