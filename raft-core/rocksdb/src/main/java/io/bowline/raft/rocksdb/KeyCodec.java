package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Codec;
import io.bowline.raft.validation.LossyWrites;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Encodes the keys of a [Table] so that their bytes sort in the keys' natural order. A plain
/// [Codec] does not: `Codec.int64()` would put negative numbers last. The encodings are the same in
/// every release. Immutable and thread-safe.
///
/// ```java
/// record Posting(String account, long number) {}
///
/// KeyCodec<Posting> postings =
///     KeyCodec.pair(
///         Posting::new, Posting::account, KeyCodec.utf8(), Posting::number, KeyCodec.int64());
/// ```
///
/// @param <K> the key type
public final class KeyCodec<K> {
  private static final int VARIABLE_LENGTH = -1;

  // In the first part of a pair, a zero byte is followed by one of these. END sorts first, so a
  // part sorts before every longer part that starts with it.
  private static final byte END = 0;
  private static final byte ESCAPED_ZERO = 1;

  private final Function<K, byte[]> encoder;

  /// Decodes all remaining bytes of the buffer.
  private final Function<ByteBuffer, K> decoder;

  private final int length;

  /// Names the encoding. Codecs with equal shapes read each other's keys.
  final String shape;

  /// The codec of the first part, or null unless the keys are pairs.
  private final @Nullable KeyCodec<?> firstPart;

  private KeyCodec(
      String shape, Function<K, byte[]> encoder, Function<ByteBuffer, K> decoder, int length) {
    this(shape, encoder, decoder, length, null);
  }

  private KeyCodec(
      String shape,
      Function<K, byte[]> encoder,
      Function<ByteBuffer, K> decoder,
      int length,
      @Nullable KeyCodec<?> firstPart) {
    this.firstPart = firstPart;
    this.shape = shape;
    this.encoder = encoder;
    this.decoder = decoder;
    this.length = length;
  }

  /// Returns a codec for strings, ordered by code point. As in [String#getBytes], an unpaired
  /// surrogate becomes a question mark. From feature level 4, a [RocksService] therefore rejects a
  /// command that writes or deletes such a key.
  public static KeyCodec<String> utf8() {
    return new KeyCodec<>(
        "utf8",
        key -> {
          LossyWrites.reportIfMalformed(key, Table.HALF_PAIR);
          return key.getBytes(UTF_8);
        },
        in -> new String(remaining(in), UTF_8),
        VARIABLE_LENGTH);
  }

  /// Returns a codec for longs, in numeric order.
  public static KeyCodec<Long> int64() {
    return new KeyCodec<>(
        "int64",
        key -> ByteBuffer.allocate(Long.BYTES).putLong(key ^ Long.MIN_VALUE).array(),
        in -> in.getLong() ^ Long.MIN_VALUE,
        Long.BYTES);
  }

  /// Returns a codec for ints, in numeric order.
  public static KeyCodec<Integer> int32() {
    return new KeyCodec<>(
        "int32",
        key -> ByteBuffer.allocate(Integer.BYTES).putInt(key ^ Integer.MIN_VALUE).array(),
        in -> in.getInt() ^ Integer.MIN_VALUE,
        Integer.BYTES);
  }

  /// Returns a codec for UUIDs, in the order of their text, so that version 7 sorts by time.
  /// [UUID#compareTo] differs, because it compares signed numbers.
  public static KeyCodec<UUID> uuid() {
    int length = 2 * Long.BYTES;
    return new KeyCodec<>(
        "uuid",
        key ->
            ByteBuffer.allocate(length)
                .putLong(key.getMostSignificantBits())
                .putLong(key.getLeastSignificantBits())
                .array(),
        in -> new UUID(in.getLong(), in.getLong()),
        length);
  }

  /// Returns a codec for instants, in chronological order and with nanosecond precision.
  public static KeyCodec<Instant> instant() {
    int length = Long.BYTES + Integer.BYTES;
    return new KeyCodec<>(
        "instant",
        key ->
            ByteBuffer.allocate(length)
                .putLong(key.getEpochSecond() ^ Long.MIN_VALUE)
                .putInt(key.getNano())
                .array(),
        in -> Instant.ofEpochSecond(in.getLong() ^ Long.MIN_VALUE, in.getInt()),
        length);
  }

  /// Returns a codec for byte arrays, in unsigned lexicographic order.
  public static KeyCodec<byte[]> bytes() {
    return new KeyCodec<>("bytes", key -> key, KeyCodec::remaining, VARIABLE_LENGTH);
  }

  /// Returns a codec for keys with two parts, ordered by the first and then by the second. Either
  /// part may itself be a pair. A key is a prefix of another if their first parts are equal and its
  /// second part is a prefix of the other's. [Table.Range#withFirst] scans one first part.
  ///
  /// @param constructor creates a key from its parts
  /// @param first returns a key's first part
  /// @param second returns a key's second part
  public static <K, A, B> KeyCodec<K> pair(
      BiFunction<A, B, K> constructor,
      Function<K, A> first,
      KeyCodec<A> firstCodec,
      Function<K, B> second,
      KeyCodec<B> secondCodec) {
    return new KeyCodec<>(
        "pair(" + firstCodec.shape + ", " + secondCodec.shape + ")",
        key ->
            concat(
                firstCodec.encodeDelimited(first.apply(key)),
                secondCodec.encode(second.apply(key))),
        in -> constructor.apply(firstCodec.decodeDelimited(in), secondCodec.decode(in)),
        VARIABLE_LENGTH,
        firstCodec);
  }

  /// Returns a codec for another type of key, which it stores as a key of this codec. The bytes,
  /// order and prefixes are those of the stored keys, so an existing table can adopt the result.
  ///
  /// ```java
  /// KeyCodec<LocalDate> dates = KeyCodec.int64().map(LocalDate::ofEpochDay, LocalDate::toEpochDay);
  /// KeyCodec<Plan> plans = KeyCodec.utf8().map(Plan::valueOf, Plan::name);
  /// KeyCodec<OrderId> orders = KeyCodec.uuid().map(OrderId::new, OrderId::value);
  /// ```
  ///
  /// **The two functions must be inverses of each other, and must never change.** They must also be
  /// pure and thread-safe, and never return null. Map an enum by its name, because a new constant
  /// can change the ordinals. A node halts if `fromStored` throws in a command.
  ///
  /// @param fromStored creates a key from its stored form
  /// @param toStored returns a key's stored form
  public <T> KeyCodec<T> map(Function<K, T> fromStored, Function<T, K> toStored) {
    requireNonNull(fromStored, "fromStored");
    requireNonNull(toStored, "toStored");
    return new KeyCodec<>(
        shape,
        key -> encode(requireNonNull(toStored.apply(key), "toStored returned null")),
        in -> requireNonNull(fromStored.apply(decode(in)), "fromStored returned null"),
        length,
        firstPart);
  }

  /// The result may be the caller's own array, so it must be copied before it is kept.
  byte[] encode(K key) {
    return encoder.apply(requireNonNull(key, "key"));
  }

  K decode(ByteBuffer in) {
    return decoder.apply(in);
  }

  /// Returns the bytes with which exactly the keys of this first part start, or null unless the
  /// keys are pairs.
  ///
  /// @throws ClassCastException if the first part has another type
  @SuppressWarnings("unchecked") // Every encoder casts its argument.
  byte @Nullable [] encodeFirstPart(Object first) {
    return firstPart == null ? null : ((KeyCodec<Object>) firstPart).encodeDelimited(first);
  }

  private byte[] encodeDelimited(K key) {
    byte[] plain = encode(key);
    if (length != VARIABLE_LENGTH) {
      return plain;
    }
    ByteBuffer out = ByteBuffer.allocate(2 * plain.length + 2);
    for (byte next : plain) {
      out.put(next);
      if (next == 0) {
        out.put(ESCAPED_ZERO);
      }
    }
    return remaining(out.put((byte) 0).put(END).flip());
  }

  private K decodeDelimited(ByteBuffer in) {
    if (length != VARIABLE_LENGTH) {
      return decode(in);
    }
    ByteBuffer plain = ByteBuffer.allocate(in.remaining());
    for (byte next = in.get(); next != 0 || in.get() != END; next = in.get()) {
      plain.put(next);
    }
    return decode(plain.flip());
  }

  static byte[] concat(byte[] head, byte[] tail) {
    byte[] both = Arrays.copyOf(head, head.length + tail.length);
    System.arraycopy(tail, 0, both, head.length, tail.length);
    return both;
  }

  private static byte[] remaining(ByteBuffer in) {
    byte[] bytes = new byte[in.remaining()];
    in.get(bytes);
    return bytes;
  }
}
