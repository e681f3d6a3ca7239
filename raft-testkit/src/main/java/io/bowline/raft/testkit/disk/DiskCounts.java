package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.simulation.Marks;
import org.jspecify.annotations.Nullable;

/** Counters of one disk's operations and faults, used for checks and coverage. */
public final class DiskCounts {
  long namesLost;
  long sectorsLost;
  long sectorsKept;
  long sectorsSpoilt;
  long lengthsLost;
  long evicted;
  public long seals;
  public long lacks;
  public long withoutHandle;

  /** Free-space queries that reported no space for a snapshot. */
  long postponed;

  private long ownWithoutRoom;
  private long receivedWithoutRoom;

  /** Number of snapshot corruptions injected. */
  public long rotten;

  /** Number of times the disk was replaced. */
  public long replaced;

  /** Number of file and directory fsyncs. */
  public long forces;

  /** Number of asynchronous fsyncs of the main group's log. */
  public long logForces;

  /** Number of snapshots published. */
  public long snapshots;

  /** Number of log segments created for the main group. */
  public long logFiles;

  /** Counts a write that failed on a full disk during the given snapshot step. */
  void lacksIn(@Nullable SnapshotStep step) {
    ownWithoutRoom += step == SnapshotStep.WRITE ? 1 : 0;
    receivedWithoutRoom += step == SnapshotStep.RECEIVE ? 1 : 0;
  }

  public void countMarks(Marks marks) {
    marks.hitIf(namesLost > 0, DiskCoverage.NAMES_LOST);
    marks.hitIf(sectorsLost > 0, DiskCoverage.SECTORS_LOST);
    marks.hitIf(sectorsKept > 0, DiskCoverage.SECTORS_KEPT);
    marks.hitIf(sectorsSpoilt > 0, DiskCoverage.NEIGHBOUR_SPOILT);
    marks.hitIf(lengthsLost > 0, DiskCoverage.FILE_LENGTH_LOST);
    marks.hitIf(evicted > 0, DiskCoverage.CACHE_EVICTED);
    marks.hitIf(seals > 0, DiskCoverage.SEGMENT_SEALED);
    marks.hitIf(lacks > 0, DiskCoverage.NO_ROOM);
    marks.hitIf(withoutHandle > 0, DiskCoverage.NO_HANDLE);
    marks.hitIf(postponed > 0, DiskCoverage.SNAPSHOT_POSTPONED);
    marks.hitIf(ownWithoutRoom > 0, DiskCoverage.SNAPSHOT_WITHOUT_ROOM);
    marks.hitIf(receivedWithoutRoom > 0, DiskCoverage.TRANSFER_WITHOUT_ROOM);
  }
}
