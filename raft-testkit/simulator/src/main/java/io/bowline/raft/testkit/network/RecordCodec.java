package io.bowline.raft.testkit.network;

/// Serializes records by reflection, so new message types need no changes here. It has no
/// versioning and is suitable only for the simulated network, where both ends share a JVM.
///
/// @param <T> a record or a sealed interface of records
final class RecordCodec<T> {
  /// The codec for each type, shared by all simulation runs. Sharing is safe because codecs are
  /// stateless, and faster because method handles created per run would never be JIT-compiled.
  private static final ClassValue<TypeCodec> CODECS =
      new ClassValue<>() {
        @Override
        protected TypeCodec computeValue(Class<?> type) {
          return new ReflectiveCodecs().of(type);
        }
      };

  private final Class<T> type;
  private final TypeCodec codec;
  private final ByteWriter writer = new ByteWriter();

  private RecordCodec(Class<T> type) {
    this.type = type;
    this.codec = CODECS.get(type);
  }

  /// Creates a codec, which is not thread-safe.
  ///
  /// @throws IllegalArgumentException if a component has an unsupported type
  public static <T> RecordCodec<T> of(Class<T> type) {
    return new RecordCodec<>(type);
  }

  /// Encodes a value into a new array.
  public byte[] encode(T value) {
    writer.reset();
    codec.write(writer, value);
    return writer.toArray();
  }

  /// Decodes a value. The result may share the array, so the caller must not modify it afterwards.
  ///
  /// @throws IllegalArgumentException if the bytes are not a valid encoding
  public T decode(byte[] bytes) {
    ByteReader reader = new ByteReader(bytes);
    T value = type.cast(codec.read(reader));
    if (!reader.atEnd()) {
      throw new IllegalArgumentException("bytes are left over after decoding " + value);
    }
    return value;
  }

  /// Encodes and decodes values of one type.
  interface TypeCodec {
    void write(ByteWriter out, Object value);

    Object read(ByteReader in);
  }
}
