package io.bowline.raft.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.codec.JsonTypeChecker.WriteChecks;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.Codec;
import io.bowline.raft.threads.HeapReserve;
import io.bowline.raft.threads.QueryHeapGuard;
import io.bowline.raft.validation.LossyWrites;
import io.bowline.raft.validation.NewRequests;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Encodes commands, replies, table values and snapshots as JSON. Requires
/// `com.fasterxml.jackson.core:jackson-databind` 2.21.2 or a later 2.x. Thread-safe.
///
/// ```java
/// Codec<Deposit> commands = JacksonCodec.stable(Deposit.class);
/// ```
///
/// Every replica must encode a reply to the same bytes. In commands and replies, the default mapper
/// therefore sorts properties and map keys, but not sets. It rejects unknown properties, because a
/// replica that ignored part of a command would diverge from the others.
///
/// Unless you pass a mapper or use an unchecked form, a type must be known to read back unchanged;
/// docs/guide/codecs.md#accepted-types has the list. Any other type is refused with an
/// [IllegalArgumentException] that names each field and its remedy. [#encode] throws for the few
/// values of accepted types that would change, such as a sorted map with a comparator. For a codec
/// that a static initializer creates, some checks wait until a group opens in this JVM, and then
/// fail every such attempt. While a command is being applied, the refusal is an [Error], which
/// halts the node.
///
/// Such a checked codec also decodes each row that a transaction writes, and compares it with the
/// original. From feature level 5, a difference rejects the command; see
/// docs/guide/codecs.md#a-row-reads-back-equal.
///
/// Validate a command in its constructor. The leader decodes each command before proposing it, so
/// an invalid one is then refused and never reaches the state machine.
///
/// @param <T> the application type
public final class JacksonCodec<T> implements Codec<T> {
  private static final int MAX_COPIED_BYTES = 8_192;

  private static final ObjectMapper DEFAULT_MAPPER =
      JsonMapper.builder()
          .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
          .build();

  static {
    // Never change this mapper: replicas of all releases must accept and decode the same commands.
    DEFAULT_MAPPER
        .getFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder()
                .maxNameLength(Integer.MAX_VALUE)
                .maxStringLength(Integer.MAX_VALUE)
                .build());
    if (DEFAULT_MAPPER.version().getMinorVersion() < 21) {
      throw new IllegalStateException(
          "JacksonCodec needs jackson-databind 2.21.2 or a later 2.x, but found "
              + DEFAULT_MAPPER.version());
    }
    JsonBufferPool.install(DEFAULT_MAPPER.getFactory());
    try {
      // SurrogateUnescaper relies on this. Fail now, because a failing row halts every replica.
      DEFAULT_MAPPER.readTree("{\"\uD83D\":\"\uDE00\"}");
      // Before 2.21.2, jackson-core cannot read an emoji that it has written in a key.
      DEFAULT_MAPPER.readTree(DEFAULT_MAPPER.writeValueAsBytes(Map.of("\uD83D\uDE00", 0)));
    } catch (IOException e) {
      throw new IllegalStateException(
          "jackson-core "
              + DEFAULT_MAPPER.getFactory().version()
              + " cannot read every stored value: use 2.21.2 or a later 2.x, such as 2.23",
          e);
    }
  }

  /// Holds the mapper of [#stable(Class)], whose output must never change either.
  private static final class Stable {
    static final ObjectMapper MAPPER =
        JsonMappers.forStableEncoding(JsonMappers.forStableDecoding(DEFAULT_MAPPER));
    static final ObjectMapper CHECKED = JsonMappers.forCheckedTypes(MAPPER);
  }

  /// Holds the mappers of [#of(Class)], and of the check of its [#omittingNulls].
  private static final class Plain {
    static final ObjectMapper CHECKED = JsonMappers.forCheckedTypes(DEFAULT_MAPPER);
    static final ObjectMapper OMITTING_NULLS = JsonMappers.omittingNulls(CHECKED);
  }

  private final ObjectMapper mapper;

  /// The mapper of [#reader], which an option may have derived from [#mapper].
  private final ObjectMapper readingMapper;

  private final ObjectReader reader;

  /// Unlike [#reader], refuses 12.99 for a `long`, unless the codec is unchecked.
  private final ObjectReader requestReader;

  private final ObjectWriter writer;
  private final SnapshotChecker checker = new SnapshotChecker();

  /// Null if the codec is unchecked, or has the application's mapper.
  private final JsonTypeChecker.@Nullable Check typeCheck;

  /// False if the codec is unchecked. Its snapshots must then only be readable.
  private final boolean comparesSnapshots;

  /// Whether Jackson converts the input to characters, as it does for stable decoding. It then
  /// allocates 8 KiB for every stream, but not for an array of up to [#MAX_COPIED_BYTES].
  private final boolean decodesCharacters;

  /// Null if the codec is unchecked, and until the first write outside a static initializer.
  private volatile @Nullable WriteChecks writeChecks;

  /// Created on first use, because most codecs never see a snapshot. A race only repeats work.
  private volatile @Nullable ObjectMapper snapshotMapper;

  /// Created when [#reader] first refuses a stored value. A race only repeats work.
  private volatile @Nullable ObjectReader lenientReader;

  private JacksonCodec(
      ObjectMapper mapper,
      JavaType type,
      JsonTypeChecker.@Nullable Check typeCheck,
      boolean comparesSnapshots) {
    this(mapper, mapper, type, writerFor(mapper, type), typeCheck, comparesSnapshots);
  }

  private JacksonCodec(
      ObjectMapper mapper,
      ObjectMapper readingMapper,
      JavaType type,
      ObjectWriter writer,
      JsonTypeChecker.@Nullable Check typeCheck,
      boolean comparesSnapshots) {
    this.mapper = mapper;
    this.readingMapper = readingMapper;
    this.reader = readerFor(readingMapper, type);
    this.requestReader =
        typeCheck == null ? reader : reader.without(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
    this.writer = writer;
    this.typeCheck = typeCheck;
    this.comparesSnapshots = comparesSnapshots;
    this.decodesCharacters =
        !reader.getFactory().isEnabled(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES);
  }

  /// Returns the codec to use for a new command, reply or table. It [decodes
  /// alike][#withStableDecoding] in every JVM, and writes floating-point numbers alike on every
  /// JDK. It omits properties that are null, and those that Jackson derives from a record's
  /// methods, such as `isEmpty()`. A later version can therefore add a field of a boxed or other
  /// reference type, and earlier versions can read the value until that field is set.
  ///
  /// It writes `java.time` values as ISO 8601 text. It sorts the sets of `Set.of` and `Set.copyOf`,
  /// and a `HashSet` of enums or of records that contain one. Any other set is written in its
  /// iteration order, which must be the same on every replica.
  ///
  /// An existing table or reply must keep its codec, because this one may write other bytes, and
  /// the replicas would differ during the upgrade. Annotate its new fields with
  /// `@JsonInclude(NON_NULL)` instead.
  ///
  /// @throws IllegalArgumentException if the type is not accepted
  public static <T> JacksonCodec<T> stable(Class<T> type) {
    return checked(Stable.CHECKED, Stable.CHECKED.constructType(type), Set.of());
  }

  /// Like [#stable(Class)], for a generic type.
  public static <T> JacksonCodec<T> stable(TypeReference<T> type) {
    return checked(Stable.CHECKED, Stable.CHECKED.constructType(type), Set.of());
  }

  /// Like [#stable(Class)], for a deployed type that is now refused, whose bytes it keeps. **A
  /// value may read back changed, also from a snapshot.** It does not store an `Optional` or a
  /// sealed type without annotations, and it omits every null field. A deployed unchecked codec
  /// must therefore stay unchecked.
  public static <T> JacksonCodec<T> stableUnchecked(Class<T> type) {
    return new JacksonCodec<>(Stable.MAPPER, Stable.MAPPER.constructType(type), null, false);
  }

  /// Like [#stableUnchecked(Class)], for a generic type.
  public static <T> JacksonCodec<T> stableUnchecked(TypeReference<T> type) {
    return new JacksonCodec<>(Stable.MAPPER, Stable.MAPPER.constructType(type), null, false);
  }

  /// Returns a codec for a class or record. For a new type, prefer [#stable(Class)].
  ///
  /// @throws IllegalArgumentException if the type is not accepted
  public static <T> JacksonCodec<T> of(Class<T> type) {
    return checked(
        Plain.CHECKED, Plain.CHECKED.constructType(type), Set.of(Set.class, HashSet.class));
  }

  /// Like [#of(Class)], for a generic type, such as `Map<String, Long>`.
  public static <T> JacksonCodec<T> of(TypeReference<T> type) {
    return checked(
        Plain.CHECKED, Plain.CHECKED.constructType(type), Set.of(Set.class, HashSet.class));
  }

  /// Returns a codec that uses your mapper, which must be configured alike on every replica. The
  /// type is not checked, but snapshots are.
  public static <T> JacksonCodec<T> of(Class<T> type, ObjectMapper mapper) {
    return new JacksonCodec<>(mapper, mapper.constructType(type), null, true);
  }

  /// Like [#of(Class, ObjectMapper)], for a generic type.
  public static <T> JacksonCodec<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return new JacksonCodec<>(mapper, mapper.constructType(type), null, true);
  }

  /// Is to [#of(Class)] what [#stableUnchecked(Class)] is to [#stable(Class)]. **A value may read
  /// back changed, also from a snapshot.**
  public static <T> JacksonCodec<T> ofUnchecked(Class<T> type) {
    return new JacksonCodec<>(DEFAULT_MAPPER, DEFAULT_MAPPER.constructType(type), null, false);
  }

  /// Like [#ofUnchecked(Class)], for a generic type.
  public static <T> JacksonCodec<T> ofUnchecked(TypeReference<T> type) {
    return new JacksonCodec<>(DEFAULT_MAPPER, DEFAULT_MAPPER.constructType(type), null, false);
  }

  private static <T> JacksonCodec<T> checked(
      ObjectMapper mapper, JavaType type, Set<Class<?>> hashedSets) {
    return new JacksonCodec<>(
        mapper, type, new JsonTypeChecker.Check(mapper, type, false, hashedSets).require(), true);
  }

  /// Returns a codec that decodes a command alike in every JVM, as [#stable(Class)] does.
  ///
  /// Without this option, a `Set` is decoded as a `HashSet`, whose order can differ between
  /// replicas, and a map with thousands of similar keys can be refused by only some of them. With
  /// it, a `Set` keeps the order in which it was written. Encoding does not change.
  ///
  /// An existing service can adopt the option in a rolling upgrade if neither its state nor its
  /// replies depend on the order of a decoded `Set`.
  ///
  /// @return a new codec
  /// @throws IllegalStateException if the mapper's `JsonFactory` does not support `copy`
  public JacksonCodec<T> withStableDecoding() {
    ObjectMapper stable = JsonMappers.forStableDecoding(mapper);
    JsonTypeChecker.Check check = typeCheck;
    if (check != null && !check.hashedSets().isEmpty()) {
      check = new JsonTypeChecker.Check(check.mapper(), check.type(), false, Set.of(HashSet.class));
    }
    return new JacksonCodec<>(
        mapper, stable, reader.getValueType(), writer, check, comparesSnapshots);
  }

  /// Returns a codec that leaves out properties whose value is null. A command with a new, unset
  /// field then keeps its old encoding, so that members without that field can decode it. Null
  /// values in maps and lists are kept, and snapshots do not change.
  ///
  /// Do not add this option to an existing reply codec, because all replicas must encode a reply
  /// alike. A checked codec still writes the null of a field that has an initial value.
  ///
  /// @return a new codec
  /// @throws IllegalStateException if the mapper's `JsonFactory` does not support `copy`
  /// @throws IllegalArgumentException if the type is checked, and an omitted null would not read
  ///   back
  @SuppressWarnings("ReferenceEquality") // compares identities
  public JacksonCodec<T> omittingNulls() {
    JsonTypeChecker.Check check = typeCheck;
    if (check != null && mapper == Plain.CHECKED) {
      check =
          new JsonTypeChecker.Check(Plain.OMITTING_NULLS, check.type(), false, check.hashedSets())
              .require();
    }
    return new JacksonCodec<>(
        mapper,
        readingMapper,
        reader.getValueType(),
        writerFor(JsonMappers.omittingNulls(mapper), reader.getValueType()),
        check,
        comparesSnapshots);
  }

  /// Returns a codec with which a caller skips the unknown properties of a reply, so that it
  /// survives a field that a newer service has added. As the codec of a request or a table, the
  /// result still rejects them, so a table and a reply may share it. Encoding does not change.
  ///
  /// **A caller that sends such a value back erases the fields that it skipped.** An unknown enum
  /// constant or subtype still fails. A new field in a command's reply still needs a guard, because
  /// all replicas must reply alike.
  ///
  /// @return a new codec, which takes no further options
  public Codec<T> withLenientReplies() {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) {
        return JacksonCodec.this.encode(value);
      }

      @Override
      public T decode(ByteBuffer bytes) {
        return JacksonCodec.this.decode(bytes);
      }

      @Override
      public void checkType() {
        JacksonCodec.this.checkType();
      }

      @Override
      public Codec<T> forStorage() {
        return JacksonCodec.this.forStorage();
      }

      @Override
      public Codec<T> forReplies() {
        ObjectReader skipping =
            lenientReader().without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        return Codec.of(this::encode, bytes -> decodeWith(skipping, bytes));
      }
    };
  }

  /// Refuses the maps and sets whose order only a snapshot preserves.
  @Override
  public void checkType() {
    if (typeCheck != null) {
      var _ =
          new JsonTypeChecker.Check(
                  typeCheck.mapper(), typeCheck.type(), true, typeCheck.hashedSets())
              .require();
    }
  }

  @Override
  public byte[] encode(T value) {
    byte[] json = write(value);
    WriteChecks checks = writeChecks();
    if (checks != null) {
      checks.values().check(value);
      LossyWrites.offerReadBack(isTest ->
          new RowComparison(checks.layouts())
              .changedField(value, decodeRow(json), reader.getValueType().getRawClass(), isTest));
    }
    return json;
  }

  private @Nullable WriteChecks writeChecks() {
    WriteChecks checks = writeChecks;
    if (checks == null && typeCheck != null) {
      checks = typeCheck.writeChecks();
      writeChecks = checks;
    }
    return checks;
  }

  /// Decodes as a table does. The first attempt can fail on only some replicas, because of
  /// Jackson's version or its table of names, so only the second one's failure counts.
  private T decodeRow(byte[] json) {
    RowComparison.requireShallow(json);
    try {
      return decode(ByteBuffer.wrap(json));
    } catch (RuntimeException e) {
      if (CauseChain.contains(e, Error.class)) {
        throw e;
      }
      return decodeWith(lenientReader(), ByteBuffer.wrap(json));
    }
  }

  private byte[] write(T value) {
    try {
      if (!QueryHeapGuard.isEncodingReply()) {
        return writer.writeValueAsBytes(value);
      }
      ByteArrayBuilder json = new ByteArrayBuilder();
      writer.writeValue(new QueryHeapGuard().guard(json), value);
      // If this one large array does not fit, the other threads still have room.
      return json.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public T decode(ByteBuffer bytes) {
    ObjectReader variant = NewRequests.isDecoding() ? requestReader : reader;
    int start = bytes.position();
    try {
      if (decodesCharacters && bytes.remaining() <= MAX_COPIED_BYTES) {
        byte[] json = new byte[bytes.remaining()];
        bytes.get(json);
        return requireValue(variant.readValue(json));
      }
      return requireValue(variant.readValue(new ByteBufferBackedInputStream(bytes)));
    } catch (IOException e) {
      if (decodesCharacters && ClassUtil.getRootCause(e) instanceof JsonParseException) {
        return decodeWith(variant, bytes.position(start)); // A key may have half a surrogate pair.
      }
      throw new UncheckedIOException(e);
    }
  }

  /// Returns a codec with the same encoding that also reads numbers, strings and map keys of any
  /// length and content, and skips a record's computed properties. It also reads a permitted
  /// subtype that `@JsonSubTypes` omits, if the type IDs are names and there is no `defaultImpl`.
  /// Unknown properties still fail, because an old version would otherwise erase a new field when
  /// it rewrites the value.
  @Override
  public Codec<T> forStorage() {
    return Codec.of(this::encode, bytes -> decodeWith(lenientReader(), bytes));
  }

  private T decodeWith(ObjectReader variant, ByteBuffer bytes) {
    try {
      return readWith(variant, new ByteBufferBackedInputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private T readWith(ObjectReader variant, InputStream bytes) throws IOException {
    JsonFactory format = variant.getFactory();
    return requireValue(
        JsonFactory.FORMAT_NAME_JSON.equals(format.getFormatName())
                && format.getInputDecorator() == null
            ? variant.readValue(new SurrogateUnescaper(bytes))
            : variant.readValue(bytes));
  }

  private ObjectReader lenientReader() {
    ObjectReader result = lenientReader;
    if (result == null) {
      try {
        result = readerFor(JsonMappers.forStoredValues(readingMapper), reader.getValueType());
      } catch (IllegalStateException _) {
        // The mapper's factory cannot be copied.
        result = reader;
      }
      lenientReader = result;
    }
    return result;
  }

  /// Returns a snapshot that writes a value as JSON, for `Snapshottable.snapshot`. Maps and sets
  /// keep their iteration order.
  ///
  /// The snapshot is read back. If it is unreadable, or differs from the state in contents or
  /// order, `writeTo` throws an [IOException], and the node keeps its log. It also throws if a map
  /// or set would no longer sort or evict, or if a mutable object would be restored as two. An
  /// unchecked codec does not compare. Fields that are `transient` or ignored by a Jackson
  /// annotation are never compared.
  ///
  /// The check needs memory for the JSON and for another copy of the state. If the heap is too
  /// small for that, only the values that [#encode] refuses fail the snapshot. Any other is
  /// accepted with a warning.
  ///
  /// @param state the live state, or a copy if the snapshot is declared
  ///   [isolated][StateSnapshot#isolated]
  /// @return the snapshot
  public StateSnapshot snapshotOf(T state) {
    return checker.checking(
        out ->
            writerFor(snapshotMapper(), reader.getValueType())
                .without(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                .writeValue(out, state),
        (json, reserve) -> difference(state, json, reserve),
        () -> checkValues(state));
  }

  private void checkValues(T state) {
    WriteChecks checks = writeChecks();
    if (checks != null) {
      LossyWrites.failing().run(() -> checks.values().check(state));
    }
  }

  private @Nullable String difference(T written, InputStream json, HeapReserve reserve)
      throws IOException {
    T restored;
    try {
      restored = read(json);
    } catch (IOException e) {
      throw new IOException(
          "the JSON snapshot cannot be read back; change the state's classes or the mapper: "
              + e.getMessage(),
          e);
    }
    if (!comparesSnapshots) {
      return null;
    }
    String difference;
    try {
      difference = new StateComparison(snapshotMapper(), reserve).difference(written, restored);
    } catch (RuntimeException | StackOverflowError e) {
      // The comparison calls equals and hashCode, which may need fields that only restore sets.
      difference = " cannot be compared with its copy: " + e;
    }
    return difference == null
        ? null
        : "the JSON snapshot would not restore the state: state" + difference;
  }

  /// Reads a snapshot, for `Snapshottable.restore`. Leaves the stream open.
  ///
  /// Collections get their declared types. A `Map` becomes a `LinkedHashMap` and a `Set` a
  /// `LinkedHashSet`, so declare a collection that must stay sorted as sorted.
  ///
  /// @param json the output of [#snapshotOf], from this or an earlier release
  /// @return the value
  /// @throws IOException if the stream fails, or does not hold exactly one non-null value
  public T read(InputStream json) throws IOException {
    return readWith(readerFor(snapshotMapper(), reader.getValueType()), json);
  }

  private ObjectMapper snapshotMapper() {
    ObjectMapper result = snapshotMapper;
    if (result == null) {
      result = JsonMappers.forSnapshots(mapper);
      snapshotMapper = result;
    }
    return result;
  }

  private static ObjectReader readerFor(ObjectMapper mapper, JavaType type) {
    return mapper
        .readerFor(type)
        .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .without(JsonParser.Feature.AUTO_CLOSE_SOURCE);
  }

  private static ObjectWriter writerFor(ObjectMapper mapper, JavaType type) {
    return mapper.writerFor(type).without(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
  }

  private T requireValue(@Nullable T value) throws IOException {
    if (value == null) {
      throw new IOException(
          "the JSON is null, but a " + reader.getValueType().toCanonical() + " is required");
    }
    return value;
  }
}
