package io.bowline.raft.rocksdb.engine;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// An interval of stored keys, in unsigned byte order, with a scan direction. Immutable.
public final class KeySpan {
  /// Contains every stored key, because those start with an ASCII table name.
  public static final KeySpan ALL = new KeySpan(new byte[] {0}, new byte[] {(byte) 0x80}, false);

  /// Inclusive.
  public final byte[] start;

  /// Exclusive.
  public final byte[] end;

  public final boolean descending;

  private KeySpan(byte[] start, byte[] end, boolean descending) {
    this.start = start;
    this.end = end;
    this.descending = descending;
  }

  /// The prefix must contain a byte other than 0xFF, as every table name does.
  public static KeySpan startingWith(byte[] prefix) {
    int length = prefix.length;
    while (prefix[length - 1] == (byte) 0xFF) {
      length--;
    }
    byte[] end = Arrays.copyOf(prefix, length);
    end[length - 1]++;
    return new KeySpan(prefix, end, false);
  }

  /// Returns the least key that is greater than the given one.
  public static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  public static <V> NavigableMap<byte[], V> newMap() {
    return new TreeMap<>(Arrays::compareUnsigned);
  }

  public KeySpan from(byte[] key) {
    return Arrays.compareUnsigned(key, start) > 0 ? new KeySpan(key, end, descending) : this;
  }

  public KeySpan before(byte[] key) {
    return Arrays.compareUnsigned(key, end) < 0 ? new KeySpan(start, key, descending) : this;
  }

  public KeySpan reversed() {
    return new KeySpan(start, end, !descending);
  }

  /// Returns the part that a scan has yet to visit after the key.
  public KeySpan past(byte[] key) {
    return descending ? before(key) : from(successor(key));
  }

  public boolean isEmpty() {
    return Arrays.compareUnsigned(start, end) >= 0;
  }

  public boolean contains(byte[] key) {
    return Arrays.compareUnsigned(start, key) <= 0 && Arrays.compareUnsigned(key, end) < 0;
  }

  /// Compares two keys in the direction of the scan.
  public int compare(byte[] a, byte[] b) {
    return descending ? Arrays.compareUnsigned(b, a) : Arrays.compareUnsigned(a, b);
  }

  /// Returns a view of the map's entries that a scan would visit, in its order.
  <V> NavigableMap<byte[], V> partOf(NavigableMap<byte[], V> map) {
    NavigableMap<byte[], V> part = map.subMap(start, true, end, false);
    return descending ? part.descendingMap() : part;
  }

  /// Returns the first of the map's entries that a scan would visit.
  public <V> Map.@Nullable Entry<byte[], V> firstIn(NavigableMap<byte[], V> map) {
    Map.Entry<byte[], V> first = descending ? map.lowerEntry(end) : map.ceilingEntry(start);
    return first != null && contains(first.getKey()) ? first : null;
  }
}
