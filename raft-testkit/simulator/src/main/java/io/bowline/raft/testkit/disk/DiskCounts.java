package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.engine.Marks;
import org.jspecify.annotations.Nullable;

/// Counts one simulated disk's operations and faults. The simulator uses the counts in its checks
/// and to report which rare events occurred.
public final class DiskCounts {
  long directoryChangesLost;
  long sectorsLost;
  long sectorsKept;
  public long sectorsCorrupted;
  long lengthsLost;
  long evicted;
  public long seals;
  public long diskFullErrors;
  public long fileHandleErrors;

  /// Number of times a node asked for the free space before a snapshot and was told that the disk
  /// is full.
  long snapshotsPostponed;

  private long fullDuringSnapshotWrite;
  private long fullDuringSnapshotReceive;

  /// Number of snapshot corruptions injected.
  public long snapshotsCorrupted;

  /// Number of times the disk was replaced.
  public long replaced;

  /// Number of file and directory fsyncs.
  public long fsyncs;

  /// Number of asynchronous log fsyncs of the Raft group under test, excluding any second group on
  /// the machine.
  public long logFsyncs;

  /// Number of completed snapshots that were renamed to their final name.
  public long snapshots;

  /// Number of log segment files created for the Raft group under test, excluding any second group
  /// on the machine.
  public long logFiles;

  /// Number of those segment files that were deleted, or renamed for reuse.
  public long logFilesRemoved;

  /// Counts a write that failed on a full disk during the given snapshot step.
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
