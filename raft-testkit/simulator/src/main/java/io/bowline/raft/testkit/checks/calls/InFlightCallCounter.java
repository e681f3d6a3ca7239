package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.testkit.engine.Simulation;
import java.util.function.IntSupplier;

/// Counts the calls that clients are still waiting for, and their bytes.
public final class InFlightCallCounter {
  /// A node retains a call until its callback returns, at most this long after the caller sees the
  /// outcome.
  private static final long RELEASE_DELAY_NANOS = 10_000_000;

  /// What a node counts for a typed query with a small request.
  private static final long TYPED_CALL_BYTES = 256;

  private final Simulation simulation;
  private IntSupplier typedCalls = () -> 0;
  private int count;
  private long bytes;

  /// Start of the current time window. A node may briefly retain a completed call, so calls that
  /// completed in this window or the previous one still count as held.
  private long windowStart;

  private int recentCount;
  private long recentBytes;
  private int previousCount;
  private long previousBytes;

  InFlightCallCounter(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Adds the typed reads and watches to the held calls. A run does not wait for them to end.
  void alsoHold(IntSupplier pendingTypedCalls) {
    typedCalls = pendingTypedCalls;
  }

  void started() {
    count++;
  }

  void sent(long length) {
    bytes += length;
  }

  void ended(long length) {
    long passed = simulation.now() - windowStart;
    if (passed >= RELEASE_DELAY_NANOS) {
      boolean counts = passed < 2 * RELEASE_DELAY_NANOS;
      previousCount = counts ? recentCount : 0;
      previousBytes = counts ? recentBytes : 0;
      windowStart = simulation.now();
      recentCount = 0;
      recentBytes = 0;
    }
    count--;
    bytes -= length;
    recentCount++;
    recentBytes += length;
  }

  public int count() {
    return count;
  }

  public long bytes() {
    return bytes;
  }

  private boolean hasRecentCompletions() {
    return simulation.now() - windowStart < 2 * RELEASE_DELAY_NANOS;
  }

  /// Counts in-flight calls plus recently completed calls that a node may still retain.
  public int heldCount() {
    return count
        + typedCalls.getAsInt()
        + (hasRecentCompletions() ? recentCount + previousCount : 0);
  }

  /// Returns the bytes of the calls in [#heldCount()].
  public long heldBytes() {
    return bytes
        + TYPED_CALL_BYTES * typedCalls.getAsInt()
        + (hasRecentCompletions() ? recentBytes + previousBytes : 0);
  }
}
