package io.bowline.raft.testkit.checks;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.simulation.Mark;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.List;

/**
 * The writes of one node: one at a time, one completion for each, and bytes that nobody touches
 * until then.
 */
final class WriteOrderChecks {
  /** Hashing all that is written takes long: one machine of so many does it. */
  private static final int ONE_IN = 16;

  private final Simulation simulation;
  private final SimulatedDisk disk;
  private final DurableStateModel durable;
  private final int slot;
  private final Marks marks;
  private final boolean hashesBuffers;
  private boolean busy;
  private boolean waitsForRoom;
  private long busySince;
  private long fullSince = Long.MAX_VALUE;

  WriteOrderChecks(Simulation simulation, SimulatedDisk disk, DurableStateModel durable, int slot) {
    this.simulation = simulation;
    this.disk = disk;
    this.durable = durable;
    this.slot = slot;
    this.marks = simulation.marks();
    this.hashesBuffers = simulation.random("hashed buffers " + slot).nextInt(ONE_IN) == 0;
  }

  /** Whether a write has not completed. */
  boolean isBusy() {
    return busy;
  }

  /** Since when; {@link Long#MAX_VALUE} if none is under way. */
  long busySince() {
    return busy ? busySince : Long.MAX_VALUE;
  }

  void crashed() {
    busy = false;
  }

  void opened() {
    busy = false;
    fullSince = Long.MAX_VALUE;
    waitsForRoom = false;
  }

  /** Notes since when the log has had no room for another segment. */
  RaftStorage.RoomListener hearsOfRoom(RaftStorage.RoomListener listener) {
    return lack -> {
      fullSince = lack == null ? Long.MAX_VALUE : simulation.now();
      listener.room(lack);
    };
  }

  /** Since when the node knows that; {@link Long#MAX_VALUE} if there is room. */
  long fullSince() {
    return fullSince;
  }

  /** Notes whether what is asked for there has to wait for room. */
  void lacksRoom(Runnable write) {
    long before = disk.counts().lacks;
    write.run();
    waitsForRoom = busy && disk.counts().lacks > before;
  }

  /**
   * A write begins.
   *
   * @param done hears how it ended, if that is as it must be
   * @param batches that are written; none for a ballot
   * @return the completion for the storage
   */
  Completion once(Completion done, List<EntryBatch> batches, Mark ifFailed) {
    if (busy) {
      throw fail("WRITES_IN_ORDER", "a write is asked for before the last one has completed");
    }
    busy = true;
    busySince = simulation.now();
    long hash = hashesBuffers && !batches.isEmpty() ? hash(batches) : 0;
    int forces = batches.isEmpty() ? 2 : 1; // a ballot has a copy (durability F5)
    long most = disk.counts().logForces - disk.counts().logFiles + forces;
    boolean[] completed = new boolean[1];
    return failure -> {
      if (completed[0]) {
        throw fail("WRITES_IN_ORDER", "a write completes twice");
      }
      completed[0] = true;
      busy = false;
      durable.beginsSync();
      if (disk.counts().logForces - disk.counts().logFiles > most) {
        throw fail("FORCED_ONCE", "a group commit was forced more than once");
      }
      if (failure == null && hash != 0 && hash != hash(batches)) {
        throw fail("BUFFERS_STAY", "entries were changed while they were written");
      }
      marks.hitIf(failure != null, ifFailed);
      marks.hitIf(waitsForRoom && failure == null, LogCoverage.WRITE_HELD_FOR_ROOM);
      waitsForRoom = false;
      done.completed(failure);
    };
  }

  private long hash(List<EntryBatch> batches) {
    long hash = 1;
    for (EntryBatch batch : batches) {
      for (int i = 0; i < batch.sliceCount(); i++) {
        hash = hash * 31 + simulation.checksum(batch.slice(i));
      }
    }
    return hash;
  }

  private SimulationFailure fail(String check, String what) {
    return simulation.failure(check, Names.id(slot) + ": " + what);
  }
}
