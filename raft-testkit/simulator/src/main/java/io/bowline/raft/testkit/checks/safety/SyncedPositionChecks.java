package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks one node's metadata snapshots against what its database has synced (durability.md rule
/// F8).
///
/// - `SYNCED_FIRST`: a metadata snapshot is published only after a sync that covers it.
/// - `COMPACTED_IS_DURABLE`: each compacted entry is in a full snapshot or in the synced database.
/// - `REPLACEMENT_FIRST`: a corrupt database is discarded only after a full snapshot that the log
///   reaches is on disk, and the restore marker is set (durability.md rule P8).
public final class SyncedPositionChecks {
  private final ProtocolChecks protocol;
  private final int slot;
  private @Nullable SnapshotFiles files;

  /// The index up to which the current database is known to be durable.
  private long synced;

  /// The highest index that any database of this node has synced.
  private long highestSynced;

  /// The end of the compacted prefix whose state a fault may have destroyed. A renewed directory
  /// counts as intact again, but it keeps that gap until a leader sends it a snapshot.
  private long excusedUpTo;

  SyncedPositionChecks(ProtocolChecks protocol, int slot) {
    this.protocol = protocol;
    this.slot = slot;
  }

  void opened(RaftStorage storage) {
    files = storage.snapshots();
    excusedUpTo = Math.min(excusedUpTo, storage.log().before().index());
  }

  /// Records that the database has become durable up to the index, which may be lower.
  public void onDurable(long index) {
    requireSyncedFirst();
    synced = index;
    highestSynced = Math.max(highestSynced, index);
  }

  /// Called just before the node discards its corrupt database.
  public void checkRecreate() {
    protocol.marks().hit(SnapshotCoverage.DATABASE_RECREATED);
    List<EntryId> full = files == null ? List.of() : files.keptFull();
    long compacted = protocol.retainedLogs().compactedIndex(slot);
    if (files == null
        || !files.marks().isRestoring()
        || full.isEmpty()
        || full.getFirst().index() < compacted) {
      throw protocol.fail(
          "REPLACEMENT_FIRST",
          slot,
          "discards its database without a restore marker and a full snapshot at or after index "
              + compacted
              + "; it has "
              + full);
    }
    synced = 0;
  }

  /// Returns the highest index that the node could rebuild its state at after a power cut.
  private long durableStateIndex() {
    List<EntryId> full = files == null ? List.of() : files.keptFull();
    return Math.max(synced, full.isEmpty() ? 0 : full.getFirst().index());
  }

  void checkCompaction(long upTo, boolean mayHaveLostSnapshots) {
    requireSyncedFirst();
    if (mayHaveLostSnapshots) {
      excusedUpTo = Math.max(excusedUpTo, upTo);
    } else if (upTo > Math.max(durableStateIndex(), excusedUpTo)) {
      throw protocol.fail(
          "COMPACTED_IS_DURABLE",
          slot,
          "compacts its log to index "
              + upTo
              + ", but its synced database and full snapshots end at "
              + durableStateIndex());
    }
  }

  private void requireSyncedFirst() {
    SnapshotFiles open = files;
    if (open == null) {
      return;
    }
    List<EntryId> full = open.keptFull();
    for (EntryId last : open.kept()) {
      if (!full.contains(last)) {
        protocol.marks().hit(SnapshotCoverage.METADATA_SNAPSHOT);
        if (last.index() > highestSynced && !protocol.isCorrupted(slot)) {
          throw protocol.fail(
              "SYNCED_FIRST",
              slot,
              "has a metadata snapshot at " + last + ", but synced only up to " + highestSynced);
        }
      }
    }
  }
}
