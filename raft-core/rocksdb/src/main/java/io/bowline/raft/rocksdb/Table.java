package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.engine.KeySpan;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;

/// Names a sorted map in the database, and gives the types of its keys and values. Declare it as a
/// constant, and pass it to [RocksService#of]. A table needs no creation, and is empty until a
/// command writes to it. Immutable and thread-safe.
///
/// @param <K> the key type
/// @param <V> the value type
public final class Table<K, V> {
  /// Becomes a rejection's reason, so it must never change.
  static final String HALF_PAIR =
      "UTF-8 would turn half a surrogate pair into '?'. Cut strings only between code points";

  static final String DECODED_NULL = "the table's codec decoded a row as null";

  private final String name;

  /// For a part of a timer table, identifies the whole.
  final TableId id;

  /// Starts every stored key of this table: the name and a zero byte.
  private final byte[] keyPrefix;

  private final KeyCodec<K> keys;
  private final Codec<V> values;

  Table(String name, KeyCodec<K> keys, Codec<V> values) {
    this.name = name;
    this.keyPrefix = (name + '\0').getBytes(US_ASCII);
    this.id = TableId.ofKey(keyPrefix);
    this.keys = requireNonNull(keys, "keys");
    this.values = Codec.withStorageFallback(requireNonNull(values, "values"));
  }

  /// Declares a table.
  ///
  /// @param name 1 to 64 ASCII letters, digits, dots, dashes or underscores. It identifies the
  ///   stored data, so it must be unique in the application and must never change
  /// @param values must encode equal values identically on every replica, and decode the values of
  ///   earlier versions of the application. See also [Codec#forStorage]
  /// @throws IllegalArgumentException if the name is invalid, or [Codec#checkType] fails
  public static <K, V> Table<K, V> of(String name, KeyCodec<K> keys, Codec<V> values) {
    return new Table<>(requireValidName(name), keys, values);
  }

  static String requireValidName(String name) {
    if (!name.matches("[\\w.-]{1,64}")) {
      throw new IllegalArgumentException(
          "table name '"
              + name
              + "' is invalid: use 1 to 64 ASCII letters, digits, dots, dashes or underscores");
    }
    return name;
  }

  /// Returns the range of all keys, in ascending order.
  public Range<K, V> range() {
    return new Range<>(this, KeySpan.startingWith(keyPrefix));
  }

  byte[] encodeKey(K key) {
    return KeyCodec.concat(keyPrefix, keys.encode(key));
  }

  private byte[] encodeFirstPart(Object first) {
    byte[] encoded;
    try {
      encoded = keys.encodeFirstPart(requireNonNull(first, "first"));
    } catch (ClassCastException e) {
      throw new IllegalArgumentException(
          ("withFirst got a " + first.getClass().getName() + ", but the keys of " + this)
              + (" are " + keyShape() + ": pass a value of the first part's type"),
          e);
    }
    if (encoded == null) {
      throw new IllegalArgumentException(
          "withFirst needs a pair, but the keys of "
              + this
              + " are "
              + keyShape()
              + ": use withPrefix");
    }
    return KeyCodec.concat(keyPrefix, encoded);
  }

  byte[] encodeValue(V value) {
    return requireNonNull(
        values.encode(requireNonNull(value, "value")), "the table's codec returned null");
  }

  V decodeValue(byte[] value) {
    return values.decode(ByteBuffer.wrap(value).asReadOnlyBuffer());
  }

  Map.Entry<K, V> decode(Map.Entry<byte[], byte[]> stored) {
    return Map.entry(decodeKey(stored.getKey()), decodeValue(stored.getValue()));
  }

  K decodeKey(byte[] key) {
    return keys.decode(ByteBuffer.wrap(key).position(keyPrefix.length));
  }

  /// Throws if this table's codecs cannot have written the stored row.
  void requireDecodable(Map.Entry<byte[], byte[]> stored) {
    if (!Arrays.equals(encodeKey(decode(stored).getKey()), stored.getKey())) {
      throw new IllegalArgumentException("the key is not of type " + keyShape());
    }
  }

  String keyShape() {
    return keys.shape;
  }

  @Override
  public String toString() {
    return "table '" + name + "'";
  }

  /// A range of a table's keys and a direction, for [RocksView#scan(Table.Range)]. Each bound
  /// narrows the range, and refers to ascending order even if the range is reversed. Immutable.
  ///
  /// ```java
  /// view.scan(BALANCES.range().withPrefix("eu/").after(lastSeen)).limit(100).toList();
  /// ```
  ///
  /// @param <K> the key type
  /// @param <V> the value type
  public static final class Range<K, V> {
    final Table<K, V> table;
    final KeySpan span;

    private Range(Table<K, V> table, KeySpan span) {
      this.table = table;
      this.span = span;
    }

    /// Keeps the keys that start with the prefix. A number is a prefix only of itself.
    public Range<K, V> withPrefix(K prefix) {
      return startingWith(table.encodeKey(prefix));
    }

    /// Keeps the keys whose first part equals `first`. Without it, a bound such as [#after] lets a
    /// scan run on into the next first part.
    ///
    /// ```java
    /// view.scan(POSTINGS.range().withFirst("ada").after(lastSeen)).limit(100).toList();
    /// ```
    ///
    /// @param first a key of the first codec that was passed to [KeyCodec#pair]
    /// @return the narrower range
    /// @throws IllegalArgumentException if the keys are not pairs, or if their first part has
    ///   another type
    public Range<K, V> withFirst(Object first) {
      return startingWith(table.encodeFirstPart(first));
    }

    private Range<K, V> startingWith(byte[] prefix) {
      KeySpan matching = KeySpan.startingWith(prefix);
      return new Range<>(table, span.from(matching.start).before(matching.end));
    }

    /// Keeps the keys that are greater than or equal to `key`.
    public Range<K, V> from(K key) {
      return new Range<>(table, span.from(table.encodeKey(key)));
    }

    /// Keeps the keys that are greater than `key`.
    public Range<K, V> after(K key) {
      return new Range<>(table, span.from(KeySpan.successor(table.encodeKey(key))));
    }

    /// Keeps the keys that are less than `key`.
    public Range<K, V> before(K key) {
      return new Range<>(table, span.before(table.encodeKey(key)));
    }

    /// Keeps the keys that are less than or equal to `key`.
    public Range<K, V> through(K key) {
      return new Range<>(table, span.before(KeySpan.successor(table.encodeKey(key))));
    }

    /// Returns the same keys in the opposite order.
    public Range<K, V> reversed() {
      return new Range<>(table, span.reversed());
    }
  }
}
