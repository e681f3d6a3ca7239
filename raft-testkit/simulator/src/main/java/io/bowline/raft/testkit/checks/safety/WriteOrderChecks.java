package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.disk.DiskLayout;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.List;

/// Checks that a node has one storage write in progress at a time. Each write must complete exactly
/// once, use no extra fsyncs, and leave its buffers unmodified until it completes.
public final class WriteOrderChecks {
  /// Only one machine in this many checks that buffers stay unmodified during a write, because the
  /// check hashes every write and is slow.
  private static final int HASH_ONE_IN = 16;

  private final Simulation simulation;
  private final SimulatedDisk disk;
  private final DurableStateModel durable;
  private final boolean sharesLog;
  private final int slot;
  private final Marks marks;
  private final boolean hashesBuffers;
  private boolean busy;
  private boolean waitsForSpace;
  private long busySince;
  private long fullSince = Long.MAX_VALUE;
  private long spaceFreedAt;

  WriteOrderChecks(
      Simulation simulation,
      SimulatedDisk disk,
      DiskLayout layout,
      DurableStateModel durable,
      int slot) {
    this.sharesLog = layout.sharesLog();
    this.simulation = simulation;
    this.disk = disk;
    this.durable = durable;
    this.slot = slot;
    this.marks = simulation.marks();
    this.hashesBuffers = simulation.random("hashed buffers " + slot).nextInt(HASH_ONE_IN) == 0;
  }

  /// Whether a write has not completed.
  public boolean isBusy() {
    return busy;
  }

  /// Returns when the current write began, or [Long#MAX_VALUE] if there is none.
  public long busySince() {
    return busy ? busySince : Long.MAX_VALUE;
  }

  void crashed() {
    busy = false;
  }

  void opened() {
    busy = false;
    fullSince = Long.MAX_VALUE;
    waitsForSpace = false;
  }

  /// Wraps the listener to record when the disk has no space for another segment.
  RaftStorage.DiskSpaceListener observeFreeSpace(RaftStorage.DiskSpaceListener listener) {
    return shortage -> {
      if (shortage == null && fullSince != Long.MAX_VALUE) {
        spaceFreedAt = simulation.now();
      }
      fullSince = shortage == null ? Long.MAX_VALUE : simulation.now();
      listener.diskSpaceChanged(shortage);
    };
  }

  /// Returns when the node learned that its disk is full, or [Long#MAX_VALUE] if there is free
  /// space.
  public long fullSince() {
    return fullSince;
  }

  /// Returns when the node last learned that its full disk has space again, or 0.
  long spaceFreedAt() {
    return spaceFreedAt;
  }

  /// Starts the write and records whether it must wait for disk space.
  void runAndDetectFullDisk(Runnable write) {
    long before = disk.counts().diskFullErrors;
    write.run();
    waitsForSpace = busy && disk.counts().diskFullErrors > before;
  }

  /// Records the start of a write.
  ///
  /// @param done receives the result after the checks pass
  /// @param batches the entries to write; empty for a term-and-vote write
  /// @return the completion to pass to the storage
  Completion beginWrite(Completion done, List<EntryBatch> batches, Mark ifFailed) {
    if (busy) {
      throw fail("WRITES_IN_ORDER", "a write started before the previous one completed");
    }
    busy = true;
    busySince = simulation.now();
    long hash = hashesBuffers && !batches.isEmpty() ? hash(batches) : 0;
    // A term-and-vote write needs two fsyncs, for its two copies (durability.md rule F5) or for its
    // block and the proof. If a blocking write takes it along, a shared log may start one more
    // fsync before it reports the completion.
    int fsyncs = (batches.isEmpty() ? 2 : 1) + (sharesLog ? 1 : 0);
    long shortages = disk.failures();
    boolean wasFull = fullSince != Long.MAX_VALUE;
    long maxFsyncs = disk.counts().logFsyncs - disk.counts().logFiles + fsyncs;
    boolean[] completed = new boolean[1];
    return failure -> {
      if (completed[0]) {
        throw fail("WRITES_IN_ORDER", "the storage reported the completion of one write twice");
      }
      completed[0] = true;
      busy = false;
      durable.detachCurrentWrite();
      // While a write waits for space in a shared log, writes that use the reserve go ahead.
      boolean wasOvertaken = sharesLog && (wasFull || disk.failures() > shortages);
      if (!wasOvertaken && disk.counts().logFsyncs - disk.counts().logFiles > maxFsyncs) {
        throw fail("FORCED_ONCE", "a single storage write used more fsyncs than it needs");
      }
      if (failure == null && hash != 0 && hash != hash(batches)) {
        throw fail("BUFFERS_STAY", "entries were changed while they were written");
      }
      marks.hitIf(failure != null, ifFailed);
      marks.hitIf(waitsForSpace && failure == null, LogCoverage.WRITE_HELD_FOR_ROOM);
      waitsForSpace = false;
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
