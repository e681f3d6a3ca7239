package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.testkit.disk.DiskLayout;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Checks the metadata stored with a node's log entries. The commit index stored with each write
/// (the commit hint) must keep up with the applied index. An idle log must end in a sync block: an
/// empty block which shows recovery that all earlier entries were fsynced (durability.md rule D-c).
public final class LogBlockMetadataChecks {
  private final Simulation simulation;
  private final SimulatedDisk disk;
  private final DiskLayout layout;
  private final int slot;
  private @Nullable Incarnation owner;
  private long applied;
  private long commitHint;
  private boolean written;
  private long readBacks;

  LogBlockMetadataChecks(Simulation simulation, SimulatedDisk disk, DiskLayout layout, int slot) {
    this.layout = layout;
    this.simulation = simulation;
    this.disk = disk;
    this.slot = slot;
  }

  private SimulationFailure fail(String check, String what) {
    return simulation.failure(check, Names.id(slot) + " " + what);
  }

  /// Resets the state when a new process opens the log.
  void opened(Incarnation replica) {
    owner = replica;
    applied = 0;
    commitHint = 0;
    written = false;
  }

  /// Records the node's applied index.
  void applied(long index) {
    applied = index;
  }

  /// Returns the applied index of the current process.
  public long applied() {
    return applied;
  }

  /// Counts one read of entries from storage.
  void onLogRead() {
    readBacks++;
  }

  /// Returns the number of log reads from storage, across restarts.
  public long readBacks() {
    return readBacks;
  }

  /// Checks that the commit index stored with an append does not lag the applied index, and records
  /// it.
  ///
  /// @param required the last applied entry that the node must know to be in its durable log
  void checkCommitHint(long commitIndex, long required, LongPredicate hasSnapshotAt) {
    // Restoring a snapshot raises the applied index before the Raft stage learns of it.
    if (commitIndex < required && !hasSnapshotAt.test(applied)) {
      throw fail(
          "HINTS_KEEP_UP",
          "stored commit index "
              + commitIndex
              + " with its log entries, which is below its applied index "
              + applied);
    }
    commitHint = commitIndex;
    written = true;
  }

  /// Checks that an idle log ends in a sync block, which records that all entries up to index
  /// `last` were fsynced.
  public void requireDurabilityProof(long last) {
    String missing =
        written && owner != null ? layout.checkIdleLog(disk, owner, last, commitHint) : null;
    if (missing != null) {
      throw fail("IDLE_IS_PROVEN", "is idle, but " + missing);
    }
  }
}
