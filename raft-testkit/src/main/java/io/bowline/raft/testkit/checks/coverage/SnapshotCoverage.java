package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of snapshots and of logs that end. */
public enum SnapshotCoverage implements Mark {
  /** A state machine wrote its state down. */
  SNAPSHOT_TAKEN(),
  /** A log lost its oldest entries. */
  LOG_COMPACTED(),
  /** A leader sent a part of a snapshot. */
  SNAPSHOT_PART_SENT(FaultArea.NETWORK, FaultArea.NODE),
  /** A log began anew behind a leader's snapshot. */
  SNAPSHOT_INSTALLED(FaultArea.NETWORK, FaultArea.NODE),
  /** A state machine was given the state of a snapshot. */
  STATE_RESTORED(FaultArea.NODE),
  /** The same when it had applied entries already. */
  STATE_REPLACED(FaultArea.NETWORK, FaultArea.NODE),
  /** A start found a log that begins behind a snapshot. */
  RECOVERED_COMPACTED(FaultArea.NODE),
  /** A start found a snapshot of a leader's, and a log that had not begun anew yet. */
  RECOVERED_BEFORE_INSTALL(FaultArea.NODE, FaultArea.NETWORK),
  /** A process died while it wrote its state down. */
  DIED_IN_WRITE(FaultArea.NODE),
  /** Or while a snapshot got its name, or an older one went. */
  DIED_IN_PUBLISH(FaultArea.NODE),
  /** Or while a leader's snapshot came. */
  DIED_IN_RECEIVE(FaultArea.NODE, FaultArea.NETWORK),
  /** Or while the log began anew behind it. */
  DIED_IN_INSTALL(FaultArea.NODE, FaultArea.NETWORK),
  /** Or while the oldest files of the log went. */
  DIED_IN_COMPACT(FaultArea.NODE),
  /** A node's connections broke while a leader's snapshot came. */
  TRANSFER_CUT(FaultArea.NETWORK),
  /** A snapshot was sent on from where an earlier connection had ended. */
  TRANSFER_RESUMED(FaultArea.NETWORK, FaultArea.NODE),
  /** A kept snapshot was damaged. */
  SNAPSHOT_ROTTEN(FaultArea.DISK),
  /** A node had no whole snapshot left, and asked its leader for one. */
  STATE_LOST(FaultArea.DISK),
  /** The stage stood that writes and restores states. */
  STATE_STOOD(FaultArea.FOREIGN);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  SnapshotCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  /** Of a process that dies in that step. */
  public static SnapshotCoverage diedIn(SnapshotStep step) {
    return valueOf("DIED_IN_" + step.name());
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
