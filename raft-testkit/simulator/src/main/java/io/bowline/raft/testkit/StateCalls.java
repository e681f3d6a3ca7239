package io.bowline.raft.testkit;

import io.bowline.raft.testkit.checks.calls.StatePersistenceCoverage;
import java.util.Map;

/// How often a simulation exercised the persistence methods of the service under test.
///
/// @param snapshots calls of `snapshot()` by nodes
/// @param restores calls of `restore()` by nodes
/// @param stores calls of `DurableState.store()` by nodes
/// @param recoveries restarts at which `DurableState.stored()` returned records
/// @param roundTrips additional snapshots that the simulator took, restored and compared outside
///   the cluster
public record StateCalls(
    long snapshots, long restores, long stores, long recoveries, long roundTrips) {
  static StateCalls of(Map<String, Long> marks) {
    return new StateCalls(
        marks.getOrDefault(StatePersistenceCoverage.SERVICE_SNAPSHOT.text(), 0L),
        marks.getOrDefault(StatePersistenceCoverage.SERVICE_RESTORE.text(), 0L),
        marks.getOrDefault(StatePersistenceCoverage.SERVICE_STORE.text(), 0L),
        marks.getOrDefault(StatePersistenceCoverage.SERVICE_RECOVERY.text(), 0L),
        marks.getOrDefault(StatePersistenceCoverage.SERVICE_ROUND_TRIP.text(), 0L));
  }
}
