package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.disk.LastLogBlock;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Checks the notes that one node's log keeps beside its entries: the commit index keeps up with
 * what is applied, and when nobody has written for a while the disk alone proves that all of it is
 * durable (durability D-c).
 */
public final class LogHintChecks {
  private final Simulation simulation;
  private final SimulatedDisk disk;
  private final int slot;
  private long applied;
  private long noted;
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

  /** Another life begins, and has written nothing. */
  void opened() {
    applied = 0;
    noted = 0;
    written = false;
  }

  /** Its state machine is so far. */
  void applied(long index) {
    applied = index;
  }

  /** How far the state machine of its process is. */
  public long applied() {
    return applied;
  }

  /** Entries are read that were written before. */
  void readsBack() {
    readBacks++;
  }

  /** How often, over all its lives. */
  public long readBacks() {
    return readBacks;
  }

  /** Entries are written, and so much of those that are durable is said to be committed. */
  void notes(long commitIndex, long durable) {
    if (commitIndex < Math.min(applied, durable)) { // a snapshot may be ahead of the log
      throw fail(
          "HINTS_KEEP_UP", "notes that " + commitIndex + " is committed, applied " + applied);
    }
    noted = commitIndex;
    written = true;
  }

  /** It rests, and its last index is that one. */
  public void requireProof(Path directory, long last) {
    if (!written) {
      return;
    }
    try {
      LastLogBlock newest = LastLogBlock.of(disk, directory);
      boolean proven =
          newest == null // a new segment: the footer of the one before it is the proof
              || (newest.isProof() && newest.last() == last && newest.commit() >= noted);
      if (!proven) {
        throw fail(
            "IDLE_IS_PROVEN",
            "rests with " + newest + " at the end of " + last + " entries, noted was " + noted);
      }
    } catch (IOException e) {
      throw fail("IDLE_IS_PROVEN", "rests with a log that nobody can read: " + e);
    }
  }
}
