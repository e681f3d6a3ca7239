package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Snapshot and log compaction events that simulations must produce. The simulator counts each one
/// to show that it was tested.
public enum SnapshotCoverage implements Mark {
  /// A state machine wrote a snapshot.
  SNAPSHOT_TAKEN(),
  /// A leader captured a snapshot of unstored entries, and wrote it after its log had them.
  SNAPSHOT_WAITED_FOR_LOG(FaultArea.DISK),
  /// Compaction removed the oldest entries of a log.
  LOG_COMPACTED(),
  /// A leader sent a part of a snapshot.
  SNAPSHOT_PART_SENT(FaultArea.NETWORK, FaultArea.NODE),
  /// A follower replaced its log with a leader's snapshot.
  SNAPSHOT_INSTALLED(FaultArea.NETWORK, FaultArea.NODE),
  /// A state machine was restored from a snapshot.
  STATE_RESTORED(FaultArea.NODE),
  /// A snapshot was restored into a state machine that had already applied entries.
  STATE_REPLACED(FaultArea.NETWORK, FaultArea.NODE),
  /// A restart recovered a compacted log.
  RECOVERED_COMPACTED(FaultArea.NODE),
  /// A restart found a received snapshot whose installation had not yet reset the log.
  RECOVERED_BEFORE_INSTALL(FaultArea.NODE, FaultArea.NETWORK),
  /// A process crashed while writing a snapshot.
  DIED_IN_WRITE(FaultArea.NODE),
  /// A process crashed while renaming a finished snapshot or deleting an older one.
  DIED_IN_PUBLISH(FaultArea.NODE),
  /// A process crashed while receiving a snapshot.
  DIED_IN_RECEIVE(FaultArea.NODE, FaultArea.NETWORK),
  /// A process crashed while resetting its log to install a snapshot.
  DIED_IN_INSTALL(FaultArea.NODE, FaultArea.NETWORK),
  /// A process crashed while deleting old log segments.
  DIED_IN_COMPACT(FaultArea.NODE),
  /// A node's connections broke while it was receiving a snapshot.
  TRANSFER_CUT(FaultArea.NETWORK),
  /// A snapshot transfer resumed on a new connection.
  TRANSFER_RESUMED(FaultArea.NETWORK, FaultArea.NODE),
  /// A retained snapshot was corrupted.
  SNAPSHOT_ROTTEN(FaultArea.DISK),
  /// A node had no intact snapshot left and requested one from the leader.
  STATE_LOST(FaultArea.DISK),
  /// A node had a metadata snapshot.
  METADATA_SNAPSHOT(),
  /// A leader sent a new learner a fresh snapshot.
  FRESH_SNAPSHOT_SENT(FaultArea.OPERATOR),
  /// A database was synced without a snapshot or a restore.
  PERIODIC_SYNC(),
  /// A database held the writes of entries that the log had not stored.
  WRITES_HELD(FaultArea.DISK),
  /// A sync began while the database held writes, and ran after they were written.
  SYNC_WAITED_FOR_LOG(FaultArea.DISK),
  /// A power failure lost transactions that a database had not synced.
  TRANSACTIONS_LOST(FaultArea.NODE),
  /// Two replicas hashed their states at the same index.
  STATES_COMPARED(),
  /// A node lost its whole database.
  DATABASE_LOST(FaultArea.DISK),
  /// A node replaced its corrupt database by a snapshot.
  DATABASE_RECREATED(FaultArea.DISK),
  /// A running node reopened its failed database.
  DATABASE_REOPENED(FaultArea.DISK),
  /// A node learned that the disk of its database is full.
  DATABASE_FULL(FaultArea.DISK),
  /// The archiver deleted old files.
  ARCHIVE_PRUNED(FaultArea.OPERATOR),
  /// An archive had a gap between two ranges that can be restored.
  ARCHIVE_GAP(FaultArea.OPERATOR),
  /// A node was restored from an archive, and had the reference model's state.
  ARCHIVE_RESTORED(FaultArea.OPERATOR),
  /// The executor that writes and restores snapshots was blocked by an injected fault.
  STATE_STOOD(FaultArea.FOREIGN);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  SnapshotCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  /// Returns the constant that counts crashes during the given step of snapshot handling.
  public static SnapshotCoverage diedIn(SnapshotStep step) {
    return valueOf("DIED_IN_" + step.name());
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
