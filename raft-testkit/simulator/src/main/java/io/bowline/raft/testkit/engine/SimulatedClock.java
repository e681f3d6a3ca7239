package io.bowline.raft.testkit.engine;

/// A machine's monotonic clock, with its own offset and drift relative to simulated time. It never
/// jumps, but it can be stopped. All times are in nanoseconds.
public final class SimulatedClock {
  private static final long MILLION = 1_000_000;

  /// A deadline further ahead than this is assumed to result from an overflow.
  private static final long YEAR_NANOS = 365L * 24 * 3_600 * 1_000_000_000L;

  private final long initialDrift;
  private long partsPerMillion;
  private long highestDrift;
  private long baseTime;
  private long baseReading;
  private long wallOffsetMillis;

  /// Creates a clock that reads `offset` at simulated time 0.
  ///
  /// @param partsPerMillion the drift; positive is fast
  public SimulatedClock(long offset, long partsPerMillion) {
    this.initialDrift = partsPerMillion;
    this.partsPerMillion = partsPerMillion;
    this.highestDrift = partsPerMillion;
    this.baseReading = offset;
  }

  /// Returns the clock's reading at the given simulated time.
  public long read(long time) {
    if (time < baseTime) {
      // A fault has stopped the clock, so it keeps the reading at which it stopped.
      return baseReading;
    }
    long passed = time - baseTime;
    // Split into seconds and a remainder so that multiplying by the drift does not overflow.
    long seconds = passed / 1_000_000_000L;
    long remainder = passed % 1_000_000_000L;
    return baseReading
        + passed
        + seconds * partsPerMillion * 1_000L
        + Math.floorDiv(remainder * partsPerMillion, MILLION);
  }

  /// Returns the machine's wall clock, in milliseconds since 1970. It neither drifts nor stops.
  public long wallMillis(long time) {
    return wallOffsetMillis + time / MILLION;
  }

  /// Moves the wall clock forward or back, which does not affect the monotonic clock.
  public void shiftWallClock(long millis) {
    wallOffsetMillis += millis;
  }

  /// Sets the drift from `now` on. A value of 0 restores the initial drift.
  public void rate(long newPartsPerMillion, long now) {
    if (now >= baseTime) {
      baseReading = read(now);
      baseTime = now;
    }
    partsPerMillion = newPartsPerMillion == 0 ? initialDrift : newPartsPerMillion;
    highestDrift = Math.max(highestDrift, partsPerMillion);
  }

  /// Returns the highest drift that this clock has had, in parts per million.
  public long highestDrift() {
    return highestDrift;
  }

  /// Stops the clock for `nanos`.
  public void suspend(long nanos, long now) {
    baseReading = read(now);
    baseTime = Math.max(baseTime, now + nanos);
  }

  /// Resumes the clock if it is stopped.
  public void goOn(long now) {
    baseTime = Math.min(baseTime, now);
  }

  /// Returns the simulated time at which a stopped clock resumes. For a running clock it is not in
  /// the future.
  public long standsUntil() {
    return baseTime;
  }

  /// Returns the earliest simulated time, not before `now`, at which the clock is running and has
  /// reached the deadline.
  ///
  /// @throws AssertionError if the deadline is more than a year ahead, which indicates an overflow
  public long trueTimeOf(long deadline, long now) {
    long time = Math.max(now, baseTime);
    long reading = read(time);
    if (deadline - reading > YEAR_NANOS) {
      throw new AssertionError(
          "timer deadline " + deadline + " ns has overflowed; the clock reads " + reading + " ns");
    }
    while (deadline - reading > 0) {
      long ahead = deadline - reading;
      // Advance by only 7/8 of the remaining time, so that a fast clock does not overshoot the
      // deadline.
      time += Math.max(1, ahead - ahead / 8);
      reading = read(time);
    }
    return time;
  }
}
