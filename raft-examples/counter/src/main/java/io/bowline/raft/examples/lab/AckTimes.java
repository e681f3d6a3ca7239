package io.bowline.raft.examples.lab;

import java.time.Duration;
import java.util.Arrays;

/** Records the {@link System#nanoTime} of each acknowledgement. Thread-safe. */
public final class AckTimes {
  private long[] times = new long[1 << 12]; // all fields are guarded by this
  private int count;

  /** Records an acknowledgement at the current time. */
  public void add() {
    add(System.nanoTime());
  }

  /** Records an acknowledgement at the given time. */
  public synchronized void add(long nanos) {
    if (count == times.length) {
      times = Arrays.copyOf(times, 2 * count);
    }
    times[count++] = nanos;
  }

  /** Returns the number of recorded acknowledgements. */
  public synchronized int count() {
    return count;
  }

  /** Returns the time of the first acknowledgement after the given time, or 0 if there is none. */
  public synchronized long firstAfter(long instantNanos) {
    return Arrays.stream(times, 0, count).filter(nanos -> nanos - instantNanos > 0).min().orElse(0);
  }

  /** Returns the longest gap between acknowledgements that ended after the given time. */
  public synchronized Duration gapAfter(long instantNanos) {
    long[] sorted = Arrays.copyOf(times, count);
    Arrays.sort(sorted);
    long longest = 0;
    for (int i = 1; i < count; i++) {
      if (sorted[i] - instantNanos > 0) {
        longest = Math.max(longest, sorted[i] - sorted[i - 1]);
      }
    }
    return Duration.ofNanos(longest);
  }
}
