package io.bowline.raft.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Encodes commands, replies and snapshots as JSON. Requires {@code
 * com.fasterxml.jackson.core:jackson-databind} 2.16 or a later 2.x. Thread-safe.
 *
 * <p>Every replica must encode a reply to the same bytes. The default mapper therefore sorts
 * properties and map keys; use sorted sets yourself. It rejects unknown properties, because a
 * replica that ignored part of a command would diverge from the others.
 *
 * <p>Validate a command in its constructor. The leader decodes each command before proposing it, so
 * an invalid one is then refused and never reaches the state machine.
 *
 * @param <T> the application type
 */
public final class JacksonCodec<T> implements Codec<T> {
  private static final ObjectMapper DEFAULT_MAPPER =
      JsonMapper.builder()
          .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
          .build();

  static {
    // Jackson limits the length of names and strings only when it reads. With those limits, one
    // long map key would produce snapshots that no replica can restore.
    DEFAULT_MAPPER
        .getFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder()
                .maxNameLength(Integer.MAX_VALUE)
                .maxStringLength(Integer.MAX_VALUE)
                .build());
  }

  private final ObjectReader reader;
  private final ObjectWriter writer;

  private JacksonCodec(ObjectMapper mapper, JavaType type) {
    reader =
        mapper
            .readerFor(type)
            .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .without(JsonParser.Feature.AUTO_CLOSE_SOURCE);
    writer = mapper.writerFor(type).without(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
  }

  /** Returns a codec for a class or record. */
  public static <T> JacksonCodec<T> of(Class<T> type) {
    return of(type, DEFAULT_MAPPER);
  }

  /** Returns a codec for a generic type, such as {@code Map<String, Long>}. */
  public static <T> JacksonCodec<T> of(TypeReference<T> type) {
    return of(type, DEFAULT_MAPPER);
  }

  /** Returns a codec that uses your mapper, which must be configured alike on every replica. */
  public static <T> JacksonCodec<T> of(Class<T> type, ObjectMapper mapper) {
    return new JacksonCodec<>(mapper, mapper.constructType(type));
  }

  /** Like {@link #of(Class, ObjectMapper)}, for a generic type. */
  public static <T> JacksonCodec<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return new JacksonCodec<>(mapper, mapper.constructType(type));
  }

  @Override
  public byte[] encode(T value) {
    try {
      return writer.writeValueAsBytes(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public T decode(ByteBuffer bytes) {
    try {
      return read(new ByteBufferBackedInputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns a snapshot that streams a value as JSON, for {@code Snapshottable.snapshot}.
   *
   * @param copy a copy of the state, because it is written on another thread while commands apply
   */
  public StateSnapshot snapshotOf(T copy) {
    return out -> writer.writeValue(out, copy);
  }

  /**
   * Reads one value, for {@code Snapshottable.restore}. Leaves the stream open.
   *
   * @throws IOException if the stream fails, or does not hold exactly one non-null value
   */
  public T read(InputStream json) throws IOException {
    T value = reader.readValue(json);
    if (value == null) {
      throw new IOException(
          "the JSON is null, but a " + reader.getValueType().toCanonical() + " is required");
    }
    return value;
  }
}
