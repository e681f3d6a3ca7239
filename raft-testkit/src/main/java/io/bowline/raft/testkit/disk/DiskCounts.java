package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.simulation.Marks;
import org.jspecify.annotations.Nullable;

/** Counts the ends of one machine's writes, for the marks. */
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

  /** How often a process was told that there is no room for a snapshot. */
  long postponed;

  private long ownWithoutRoom;
  private long receivedWithoutRoom;

  /** How often a snapshot was damaged. */
  public long rotten;

  /** How often the machine was given another one. */
  public long replaced;

  /** How often a process had a file forced, or a directory. */
  public long forces;

  /** Of these, the forces of the group's log for which its writer did not wait. */
  public long logForces;

  /** How many snapshots were published. */
  public long snapshots;

  /** How many files the group's log has had. */
  public long logFiles;

  /** A write of that step finds no room. */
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
