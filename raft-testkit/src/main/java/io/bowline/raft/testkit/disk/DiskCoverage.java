package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of a disk. */
public enum DiskCoverage implements Mark {
  /** A power cut took a directory's change. */
  NAMES_LOST(FaultArea.NODE),
  /** A power cut took sectors. */
  SECTORS_LOST(FaultArea.NODE),
  /** A power cut left sectors that no force had covered. */
  SECTORS_KEPT(FaultArea.NODE),
  /** A power cut in a write spoilt other sectors of the block. */
  NEIGHBOUR_SPOILT(FaultArea.DISK),
  /** A power cut took the length of a file. */
  FILE_LENGTH_LOST(FaultArea.NODE),
  /** After a failed force the old bytes were read. */
  CACHE_EVICTED(FaultArea.DISK),
  /** A segment was sealed. */
  SEGMENT_SEALED(),
  /** A write found no room. */
  NO_ROOM(FaultArea.DISK),
  /** A file could not be opened or made for want of a handle. */
  NO_HANDLE(FaultArea.DISK),
  /** A process asked whether there is room for a snapshot, and there was none. */
  SNAPSHOT_POSTPONED(FaultArea.DISK),
  /** The disk was full when a state was written down. */
  SNAPSHOT_WITHOUT_ROOM(FaultArea.DISK),
  /** The disk was full when a leader's snapshot came. */
  TRANSFER_WITHOUT_ROOM(FaultArea.DISK, FaultArea.NETWORK, FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  DiskCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
