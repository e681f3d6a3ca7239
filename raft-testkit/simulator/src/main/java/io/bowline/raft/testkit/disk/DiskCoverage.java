package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Rare disk events that a large batch of simulation runs must provoke at least once.
public enum DiskCoverage implements Mark {
  /// A power cut lost an unsynced directory change.
  NAMES_LOST(FaultArea.NODE),
  /// A power cut lost unsynced sectors.
  SECTORS_LOST(FaultArea.NODE),
  /// Unsynced sectors survived a power cut.
  SECTORS_KEPT(FaultArea.NODE),
  /// A power cut during a write corrupted other sectors of the same block.
  NEIGHBOUR_SPOILT(FaultArea.DISK),
  /// A power cut lost an increase in a file's length.
  FILE_LENGTH_LOST(FaultArea.NODE),
  /// The page cache was evicted after a disk error, so reads returned the older data on disk
  /// instead of the data last written.
  CACHE_EVICTED(FaultArea.DISK),
  /// A log segment was closed by writing its footer.
  SEGMENT_SEALED(),
  /// A write failed because the disk was full.
  NO_ROOM(FaultArea.DISK),
  /// Opening or creating a file failed because no file handles were left.
  NO_HANDLE(FaultArea.DISK),
  /// A snapshot was postponed for lack of free space.
  SNAPSHOT_POSTPONED(FaultArea.DISK),
  /// The disk was full while a node wrote its own snapshot.
  SNAPSHOT_WITHOUT_ROOM(FaultArea.DISK),
  /// The disk was full while a node received a snapshot.
  TRANSFER_WITHOUT_ROOM(FaultArea.DISK, FaultArea.NETWORK, FaultArea.NODE);

  // The field is immutable, although its type is not, because it comes from List.of.
  @SuppressWarnings("ImmutableEnumChecker")
  private final List<FaultArea> needs;

  DiskCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
