package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/**
 * Counters of calls to the snapshot and persistence methods of a user's state machine. Unlike other
 * coverage points, a simulation campaign does not have to reach them.
 */
public enum StatePersistenceCoverage implements Mark {
  /** A node called {@code snapshot()}. */
  SERVICE_SNAPSHOT,
  /** A node called {@code restore()}. */
  SERVICE_RESTORE,
  /** A node called {@code store()}. */
  SERVICE_STORE,
  /** A node restarted with durable state. */
  SERVICE_RECOVERY,
  /** A {@link SnapshotRoundTrip} passed. */
  SERVICE_ROUND_TRIP;

  @Override
  public List<FaultArea> needs() {
    return List.of();
  }
}
