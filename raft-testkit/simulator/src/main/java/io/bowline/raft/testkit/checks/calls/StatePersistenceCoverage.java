package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Counters of calls to the snapshot and persistence methods of a user's state machine. They are
/// only informational: unlike other coverage counters, they may stay at zero over a batch of
/// simulation runs.
public enum StatePersistenceCoverage implements Mark {
  /// A node called `snapshot()`.
  SERVICE_SNAPSHOT,
  /// A node called `restore()`.
  SERVICE_RESTORE,
  /// A node called `store()` on a persistent state machine.
  SERVICE_STORE,
  /// A node restarted with a state machine whose persistent state had survived.
  SERVICE_RECOVERY,
  /// A [SnapshotRoundTrip] passed.
  SERVICE_ROUND_TRIP;

  @Override
  public List<FaultArea> needs() {
    return List.of();
  }
}
