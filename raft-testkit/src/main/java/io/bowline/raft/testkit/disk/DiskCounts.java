package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.simulation.Marks;
import org.jspecify.annotations.Nullable;

/** Counters of one disk's operations and faults, used for checks and coverage. */
public final class DiskCounts {
  long directoryChangesLost;
  long sectorsLost;
  long sectorsKept;
  long sectorsCorrupted;
  long lengthsLost;
  long evicted;
  public long seals;
  public long diskFullErrors;
  public long fileHandleErrors;

  /** Free-space queries that reported no space for a snapshot. */
  long snapshotsPostponed;

  private long fullDuringSnapshotWrite;
  private long fullDuringSnapshotReceive;

  /** Number of snapshot corruptions injected. */
  public long snapshotsCorrupted;

  /** Number of times the disk was replaced. */
  public long replaced;

  /** Number of file and directory fsyncs. */
  public long fsyncs;

  /** Number of asynchronous fsyncs of the main group's log. */
  public long logFsyncs;

  /** Number of snapshots published. */
  public long snapshots;

  /** Number of log segments created for the main group. */
  public long logFiles;

  /** Counts a write that failed on a full disk during the given snapshot step. */
  void recordDiskFull(@Nullable SnapshotStep step) {
    fullDuringSnapshotWrite += step == SnapshotStep.WRITE ? 1 : 0;
    fullDuringSnapshotReceive += step == SnapshotStep.RECEIVE ? 1 : 0;
  }

  public void recordCoverage(Marks marks) {
    marks.hitIf(directoryChangesLost > 0, DiskCoverage.NAMES_LOST);
    marks.hitIf(sectorsLost > 0, DiskCoverage.SECTORS_LOST);
    marks.hitIf(sectorsKept > 0, DiskCoverage.SECTORS_KEPT);
    marks.hitIf(sectorsCorrupted > 0, DiskCoverage.NEIGHBOUR_SPOILT);
    marks.hitIf(lengthsLost > 0, DiskCoverage.FILE_LENGTH_LOST);
    marks.hitIf(evicted > 0, DiskCoverage.CACHE_EVICTED);
    marks.hitIf(seals > 0, DiskCoverage.SEGMENT_SEALED);
    marks.hitIf(diskFullErrors > 0, DiskCoverage.NO_ROOM);
    marks.hitIf(fileHandleErrors > 0, DiskCoverage.NO_HANDLE);
    marks.hitIf(snapshotsPostponed > 0, DiskCoverage.SNAPSHOT_POSTPONED);
    marks.hitIf(fullDuringSnapshotWrite > 0, DiskCoverage.SNAPSHOT_WITHOUT_ROOM);
    marks.hitIf(fullDuringSnapshotReceive > 0, DiskCoverage.TRANSFER_WITHOUT_ROOM);
  }
}
