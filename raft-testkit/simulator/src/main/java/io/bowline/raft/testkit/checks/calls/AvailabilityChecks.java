package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Checks that calls succeed *during* a single lasting fault. A mix of faults can demand progress
/// only after healing, so the fault turns this check on and off.
public final class AvailabilityChecks {
  /// A leader has had ample time to notice a replica that has lagged for this long.
  private static final long EVIDENT_LAG_NANOS = 4_000_000_000L;

  private final Simulation simulation;

  /// When each log index was first acknowledged.
  private final TreeMap<Long, Long> acknowledgedAt = new TreeMap<>();

  /// The check that a failed call violates, or null while calls may fail.
  private @Nullable String check;

  private Predicate<RecordedCall<?>> selected = _ -> false;
  private boolean refusedAsFull;

  AvailabilityChecks(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Requires the selected writes and leader reads to succeed within their timeout, from now on.
  public void begin(String name, Predicate<RecordedCall<?>> calls) {
    check = name;
    selected = calls;
  }

  public void end() {
    check = null;
  }

  /// Returns whether a replica that has applied this index lacks a long-acknowledged command.
  public boolean lagsEvidently(long applied) {
    Map.Entry<Long, Long> missing = acknowledgedAt.higherEntry(applied);
    return missing != null && simulation.now() - missing.getValue() > EVIDENT_LAG_NANOS;
  }

  /// Returns whether any write has been refused with [Refusal.DiskFull].
  public boolean wasRefusedAsFull() {
    return refusedAsFull;
  }

  void onOutcome(RecordedCall<?> call, Outcome<?> outcome) {
    if (outcome instanceof Outcome.Committed<?> done) {
      if (!call.isQuery()) {
        acknowledgedAt.putIfAbsent(done.index(), simulation.now());
      }
      return;
    }
    Refusal refusal = outcome instanceof Outcome.NotCommitted<?> not ? not.refusal() : null;
    refusedAsFull |= refusal instanceof Refusal.DiskFull;
    boolean isValid = refusal == null || !ReadModeGenerator.hasNoLeases(refusal);
    if (check != null && isValid && call.mode().needsLeader() && selected.test(call)) {
      throw simulation.failure(check, call + " ended with " + outcome);
    }
  }
}
