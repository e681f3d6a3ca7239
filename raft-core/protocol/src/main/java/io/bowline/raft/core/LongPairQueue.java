package io.bowline.raft.core;

import java.util.Arrays;

/// A FIFO queue of pairs of longs, stored in a ring buffer to avoid an allocation per pair.
final class LongPairQueue {
  private long[] pairs = new long[16];
  private int head;
  private int size;

  boolean isEmpty() {
    return size == 0;
  }

  int size() {
    return size;
  }

  void add(long first, long second) {
    if (2 * (size + 1) > pairs.length) {
      grow();
    }
    int at = offsetOf(size++);
    pairs[at] = first;
    pairs[at + 1] = second;
  }

  /// Returns the first value of the oldest pair. The queue must not be empty.
  long first() {
    return pairs[offsetOf(0)];
  }

  /// Returns the second value of the oldest pair. The queue must not be empty.
  long second() {
    return pairs[offsetOf(0) + 1];
  }

  /// Removes the oldest pair. The queue must not be empty.
  void remove() {
    head = offsetOf(1) / 2;
    size--;
  }

  void clear() {
    head = 0;
    size = 0;
  }

  /// Caps each pair's second value at `limit`. Those values must be in ascending order.
  void capSecond(long limit) {
    for (int i = size - 1; i >= 0 && pairs[offsetOf(i) + 1] > limit; i--) {
      pairs[offsetOf(i) + 1] = limit;
    }
  }

  private int offsetOf(int i) {
    return (2 * (head + i)) & (pairs.length - 1);
  }

  private void grow() {
    long[] larger = Arrays.copyOf(pairs, pairs.length * 2);
    for (int i = 0; i < size; i++) {
      larger[2 * i] = pairs[offsetOf(i)];
      larger[2 * i + 1] = pairs[offsetOf(i) + 1];
    }
    pairs = larger;
    head = 0;
  }
}
