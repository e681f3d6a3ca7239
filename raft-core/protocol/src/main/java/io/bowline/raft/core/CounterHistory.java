package io.bowline.raft.core;

/// Remembers roughly when a growing counter had which value. It takes at most one sample per
/// interval, so it covers at least 63 intervals however fast the counter grows.
final class CounterHistory {
  static final long UNKNOWN = Long.MIN_VALUE;

  private static final int CAPACITY = 64;

  private final long intervalNanos;
  private final long[] values = new long[CAPACITY];
  private final long[] times = new long[CAPACITY];
  private int newest;
  private int size;

  CounterHistory(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  void record(long value, long now) {
    if (size == 0 || (value > values[newest] && now - times[newest] >= intervalNanos)) {
      newest = (newest + 1) % CAPACITY;
      values[newest] = value;
      times[newest] = now;
      size = Math.min(size + 1, CAPACITY);
    }
  }

  /// Returns a lower bound on how long the counter has exceeded the value, in nanoseconds.
  long nanosAbove(long value, long now) {
    int above = samplesAbove(value);
    return above == 0 ? 0 : now - times[slot(above - 1)];
  }

  /// Returns the time of the newest sample that is at most the value, or [#UNKNOWN].
  long lastTimeAtMost(long value) {
    int above = samplesAbove(value);
    return above == size ? UNKNOWN : times[slot(above)];
  }

  boolean hasSample(long value) {
    return samplesAbove(value - 1) > samplesAbove(value);
  }

  private int samplesAbove(long value) {
    int count = 0;
    while (count < size && values[slot(count)] > value) {
      count++;
    }
    return count;
  }

  private int slot(int age) {
    return Math.floorMod(newest - age, CAPACITY);
  }
}
