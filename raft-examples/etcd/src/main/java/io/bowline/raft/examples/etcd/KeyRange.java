package io.bowline.raft.examples.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KeyValue;
import java.nio.charset.StandardCharsets;

/// The keys from `start` up to, but excluding, `end`. The store holds a key as a string with one
/// character for each byte, which preserves the order.
record KeyRange(String start, String end) {
  /// Sorts after every key, because no byte maps to this character.
  private static final String AFTER_ALL_KEYS = "\uffff";

  /// In etcd, an empty end selects one key, and a zero byte selects all later keys too.
  static KeyRange of(ByteString key, ByteString rangeEnd) {
    String start = text(key);
    return switch (text(rangeEnd)) {
      case "" -> new KeyRange(start, start + '\0');
      case "\0" -> new KeyRange(start, AFTER_ALL_KEYS);
      default -> new KeyRange(start, text(rangeEnd));
    };
  }

  static String text(ByteString bytes) {
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }

  static String key(KeyValue kv) {
    return text(kv.getKey());
  }

  boolean contains(String key) {
    return start.compareTo(key) <= 0 && key.compareTo(end) < 0;
  }

  boolean isEmpty() {
    return !contains(start);
  }

  boolean isOpenEnded() {
    return end.equals(AFTER_ALL_KEYS);
  }
}
