package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.disk.LastLogBlock;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Checks the hints stored with a node's log entries. The commit hint must keep up with the applied
 * index. An idle log must end in a block that proves all its entries durable (durability D-c).
 */
public final class LogHintChecks {
  private final Simulation simulation;
  private final SimulatedDisk disk;
  private final int slot;
  private long applied;
  private long commitHint;
  private boolean written;
  private long readBacks;

  LogHintChecks(Simulation simulation, SimulatedDisk disk, int slot) {
    this.simulation = simulation;
    this.disk = disk;
    this.slot = slot;
  }

  private SimulationFailure fail(String check, String what) {
    return simulation.failure(check, Names.id(slot) + " " + what);
  }

  /** Resets the state when a new process opens the log. */
  void opened() {
    applied = 0;
    commitHint = 0;
    written = false;
  }

  /** Records the node's applied index. */
  void applied(long index) {
    applied = index;
  }

  /** Returns the applied index of the current process. */
  public long applied() {
    return applied;
  }

  /** Counts one read of entries from storage. */
  void onLogRead() {
    readBacks++;
  }

  /** Returns the number of log reads from storage, across restarts. */
  public long readBacks() {
    return readBacks;
  }

  /** Checks and records the commit hint of an append. */
  void checkCommitHint(long commitIndex, long durable) {
    if (commitIndex < Math.min(applied, durable)) { // a snapshot may be ahead of the log
      throw fail(
          "HINTS_KEEP_UP",
          "wrote commit hint " + commitIndex + ", below its applied index " + applied);
    }
    commitHint = commitIndex;
    written = true;
  }

  /** Checks that the idle log ends in a block that proves it durable up to index {@code last}. */
  public void requireDurabilityProof(Path directory, long last) {
    if (!written) {
      return;
    }
    try {
      LastLogBlock newest = LastLogBlock.of(disk, directory);
      boolean proven =
          newest == null // In a new segment, the previous segment's footer is the proof.
              || (newest.isSyncBlock() && newest.last() == last && newest.commit() >= commitHint);
      if (!proven) {
        throw fail(
            "IDLE_IS_PROVEN",
            "is idle, but its last block "
                + newest
                + " does not prove last index "
                + last
                + " and commit hint "
                + commitHint);
      }
    } catch (IOException e) {
      throw fail("IDLE_IS_PROVEN", "is idle with an unreadable log: " + e);
    }
  }
}
