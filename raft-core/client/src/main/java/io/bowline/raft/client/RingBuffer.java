package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/// Assigns consecutive numbers, such as request IDs, to values and finds a value by its number. A
/// value is stored at index `number mod length` of an array that grows as needed. Accessed only
/// from the client's event loop.
final class RingBuffer<T> {
  private @Nullable Object[] ring = new @Nullable Object[64];
  private long lowest = 1;
  private long next = 1;

  /// Returns the number that the next [#add] will assign.
  long next() {
    return next;
  }

  /// Returns the lowest number still in the buffer, or [#next] if the buffer is empty.
  long lowest() {
    return lowest;
  }

  boolean isEmpty() {
    return lowest == next;
  }

  long add(T value) {
    if (next - lowest == ring.length) {
      grow();
    }
    ring[slot(next)] = value;
    return next++;
  }

  @SuppressWarnings("unchecked") // Only add stores a value.
  @Nullable T get(long number) {
    return number < lowest || number >= next ? null : (T) ring[slot(number)];
  }

  @Nullable T remove(long number) {
    T removed = get(number);
    if (removed != null) {
      ring[slot(number)] = null;
      while (lowest < next && ring[slot(lowest)] == null) {
        lowest++;
      }
    }
    return removed;
  }

  private void grow() {
    @Nullable Object[] old = ring;
    ring = new @Nullable Object[old.length * 2];
    for (long number = lowest; number < next; number++) {
      ring[slot(number)] = old[(int) (number & (old.length - 1))];
    }
  }

  private int slot(long number) {
    return (int) (number & (ring.length - 1));
  }
}
