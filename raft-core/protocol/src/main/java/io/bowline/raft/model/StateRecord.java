package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/// A small key-value record that a durable state machine stores for the library alongside its own
/// state. The content is opaque and must be returned unchanged.
public final class StateRecord {
  private final byte[] key;
  private final byte @Nullable [] value;

  private StateRecord(byte[] key, byte @Nullable [] value) {
    this.key = key;
    this.value = value;
  }

  /// Creates a record that inserts or replaces the key's value. Neither array may be modified
  /// afterwards.
  public static StateRecord put(byte[] key, byte[] value) {
    return new StateRecord(key, value);
  }

  /// Creates a record that deletes the key, if present.
  public static StateRecord delete(byte[] key) {
    return new StateRecord(key, null);
  }

  /// Returns the key. Keys are compared by content.
  ///
  /// @return 1 to 32 bytes, which must not be modified
  public byte[] key() {
    return key;
  }

  /// Returns the value to store.
  ///
  /// @return the bytes, which must not be modified, or null to delete the key
  public byte @Nullable [] value() {
    return value;
  }
}
