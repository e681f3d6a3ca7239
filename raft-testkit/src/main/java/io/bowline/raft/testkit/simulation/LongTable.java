package io.bowline.raft.testkit.simulation;

/**
 * A hash map from {@code long} to {@code long} without boxing. Keys must not be 0, and a missing
 * key reads as 0. Not thread-safe.
 *
 * <p><b>Not meant for applications.</b> It is an internal helper, and may change.
 */
public final class LongTable {
  private long[] keys = new long[256];
  private long[] values = new long[256];
  private int size;

  /** Creates an empty table. */
  public LongTable() {}

  public int size() {
    return size;
  }

  /** Returns the key's value, or 0 if it is absent. */
  long get(long key) {
    return values[slotOf(key)];
  }

  /** Stores the value if the key is absent. Returns the existing value, or 0 if there was none. */
  public long putIfAbsent(long key, long value) {
    int slot = slotOf(key);
    if (keys[slot] == key) {
      return values[slot];
    }
    if (2 * size >= keys.length) {
      grow();
      slot = slotOf(key);
    }
    keys[slot] = key;
    values[slot] = value;
    size++;
    return 0;
  }

  private int slotOf(long key) {
    if (key == 0) {
      throw new IllegalArgumentException("key must not be 0, which marks an empty slot");
    }
    int slot = (int) Prng.mix(key) & (keys.length - 1);
    while (keys[slot] != 0 && keys[slot] != key) {
      slot = (slot + 1) & (keys.length - 1);
    }
    return slot;
  }

  private void grow() {
    long[] oldKeys = keys;
    long[] oldValues = values;
    keys = new long[oldKeys.length * 2];
    values = new long[oldKeys.length * 2];
    for (int i = 0; i < oldKeys.length; i++) {
      if (oldKeys[i] != 0) {
        int slot = slotOf(oldKeys[i]);
        keys[slot] = oldKeys[i];
        values[slot] = oldValues[i];
      }
    }
  }
}
