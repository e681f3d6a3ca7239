package io.bowline.raft.testkit;

import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The result of one simulation run.
///
/// @param seed the run's seed
/// @param hash the hash of the event trace; the same plan gives the same hash on any JVM
/// @param events the number of simulator events processed
/// @param simulatedNanos the elapsed virtual time in nanoseconds
/// @param operations the number of requests, whether made through a client or directly on a node
/// @param faults the number of injections per fault kind
/// @param marks the number of hits per coverage point
/// @param schedule the injected faults, which another run can replay
/// @param failure the failed check, or `null` if all checks passed
/// @param nodes the number of initial voters
/// @param clients the number of clients
public record RunReport(
    long seed,
    long hash,
    long events,
    long simulatedNanos,
    long operations,
    SortedMap<String, Long> faults,
    SortedMap<String, Long> marks,
    FaultSchedule schedule,
    @Nullable SimulationFailure failure,
    int nodes,
    int clients) {
  /// Copies the maps.
  public RunReport {
    faults = Collections.unmodifiableSortedMap(new TreeMap<>(faults));
    marks = Collections.unmodifiableSortedMap(new TreeMap<>(marks));
  }

  /// Returns how often the run called the state machine's persistence methods, such as `snapshot`
  /// and `restore`.
  public StateCalls stateCalls() {
    return StateCalls.of(marks);
  }

  /// Returns whether all checks passed.
  public boolean passed() {
    return failure == null;
  }

  /// Returns this report if all checks passed.
  ///
  /// @throws SimulationFailure if a check failed
  public RunReport requirePassed() {
    if (failure != null) {
      throw failure;
    }
    return this;
  }
}
