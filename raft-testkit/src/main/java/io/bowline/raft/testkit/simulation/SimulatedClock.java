package io.bowline.raft.testkit.simulation;

/**
 * A machine's monotonic clock, with its own offset and drift relative to simulated time. It never
 * jumps, but it can be stopped. All times are in nanoseconds.
 */
public final class SimulatedClock {
  private static final long MILLION = 1_000_000;

  /** A deadline further ahead than this is assumed to result from an overflow. */
  private static final long YEAR_NANOS = 365L * 24 * 3_600 * 1_000_000_000L;

  private final long ownRate;
  private long partsPerMillion;
  private long baseTime;
  private long baseShown;

  /**
   * Creates a clock that reads {@code offset} at simulated time 0.
   *
   * @param partsPerMillion the drift; positive is fast
   */
  public SimulatedClock(long offset, long partsPerMillion) {
    this.ownRate = partsPerMillion;
    this.partsPerMillion = partsPerMillion;
    this.baseShown = offset;
  }

  /** Returns the clock's reading at the given simulated time. */
  public long read(long time) {
    if (time < baseTime) {
      return baseShown; // The clock is stopped.
    }
    long passed = time - baseTime;
    // Split into seconds and a remainder so that multiplying by the drift does not overflow.
    long seconds = passed / 1_000_000_000L;
    long rest = passed % 1_000_000_000L;
    return baseShown
        + passed
        + seconds * partsPerMillion * 1_000L
        + Math.floorDiv(rest * partsPerMillion, MILLION);
  }

  /** Sets the drift from {@code now} on. A value of 0 restores the initial drift. */
  public void rate(long newPartsPerMillion, long now) {
    if (now >= baseTime) {
      baseShown = read(now);
      baseTime = now;
    }
    partsPerMillion = newPartsPerMillion == 0 ? ownRate : newPartsPerMillion;
  }

  /** Stops the clock for {@code nanos}. */
  public void suspend(long nanos, long now) {
    baseShown = read(now);
    baseTime = Math.max(baseTime, now + nanos);
  }

  /** Resumes the clock if it is stopped. */
  public void goOn(long now) {
    baseTime = Math.min(baseTime, now);
  }

  /**
   * Returns the simulated time at which a stopped clock resumes. For a running clock it is not in
   * the future.
   */
  public long standsUntil() {
    return baseTime;
  }

  /**
   * Returns the earliest simulated time, not before {@code now}, at which the clock is running and
   * has reached the deadline.
   *
   * @throws AssertionError if the deadline is more than a year ahead, which indicates an overflow
   */
  public long trueTimeOf(long deadline, long now) {
    long time = Math.max(now, baseTime);
    long shown = read(time);
    if (deadline - shown > YEAR_NANOS) {
      throw new AssertionError(
          "timer deadline " + deadline + " ns has overflowed; the clock reads " + shown + " ns");
    }
    while (deadline - shown > 0) {
      long ahead = deadline - shown;
      // Step by 7/8 so that a fast clock does not overshoot.
      time += Math.max(1, ahead - ahead / 8);
      shown = read(time);
    }
    return time;
  }
}
