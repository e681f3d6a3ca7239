package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Marks;
import java.util.List;
import java.util.function.Supplier;

/// Checks that a node discards log entries only if they are committed and covered by a durable
/// snapshot or a synced database. The checkers model each log from index 1, so this class fills in
/// a compacted prefix from the committed log.
final class SnapshotChecks {
  private final ProtocolChecks protocol;
  private final SimulatedDisk disk;
  private final int slot;
  private final Marks marks;
  private final SyncedPositionChecks syncedPosition;
  private Supplier<List<EntryId>> retained = List::of;

  private boolean requiresFallback;

  SnapshotChecks(ProtocolChecks protocol, SimulatedDisk disk, int slot) {
    this.protocol = protocol;
    this.disk = disk;
    this.slot = slot;
    this.marks = protocol.marks();
    this.syncedPosition = new SyncedPositionChecks(protocol, slot);
  }

  SyncedPositionChecks syncedPosition() {
    return syncedPosition;
  }

  /// Returns a model of the node's log from index 1. Entries that the node has compacted away are
  /// taken from the group's committed log.
  LogTermModel withCompactedPrefix(LogShape found) {
    LogTermModel fullLog = committedPrefix(found.before());
    fullLog.append(found.runs());
    return fullLog;
  }

  /// Returns the committed log up to the entry. Fails if the entry is not committed.
  LogTermModel committedPrefix(EntryId last) {
    LogTermModel runs = new LogTermModel();
    if (last.index() > 0) {
      if (!protocol.committed().contains(last.index(), last.term())) {
        throw protocol.fail(
            "SNAPSHOT_IS_COMMITTED",
            slot,
            "has a snapshot at " + last + ", but the committed log is " + protocol.committed());
      }
      runs.extendFrom(protocol.committed(), last.index());
    }
    return runs;
  }

  /// Checks after recovery that a snapshot covers the compacted prefix of the log.
  void opened(RaftStorage storage) {
    syncedPosition.opened(storage);
    retained = () -> retainedSnapshots(storage);
    long before = storage.log().before().index();
    marks.hitIf(before > 0, SnapshotCoverage.RECOVERED_COMPACTED);
    protocol.retainedLogs().opened(slot, () -> retainedSnapshots(storage));
    requireNoGap(storage, before);
  }

  /// Returns whether the node's open storage has a snapshot that ends at the index.
  boolean hasSnapshotAt(long index) {
    return retained.get().stream().anyMatch(last -> last.index() == index);
  }

  private void requireNoGap(RaftStorage storage, long before) {
    List<EntryId> kept = retainedSnapshots(storage);
    protocol.retainedLogs().setCompactedIndex(slot, before);
    boolean joins = before == 0 || (!kept.isEmpty() && kept.getFirst().index() >= before);
    if (!joins && !mayHaveLostSnapshots()) {
      throw protocol.fail(
          "SNAPSHOT_JOINS_LOG",
          slot,
          "has a gap between its snapshots "
              + kept
              + " and its log, which starts after index "
              + before);
    }
    syncedPosition.checkCompaction(before, mayHaveLostSnapshots());
  }

  private boolean mayHaveLostSnapshots() {
    return protocol.isCorrupted(slot) || disk.counts().snapshotsCorrupted > 0;
  }

  private static List<EntryId> retainedSnapshots(RaftStorage storage) {
    return storage.snapshots().kept();
  }

  /// Compacts the log and checks that it still reaches back to the oldest retained snapshot
  /// (durability.md rule F7).
  void compactAndCheck(RaftStorage storage, long upTo) {
    long before = storage.compactedIndex();
    syncedPosition.checkCompaction(upTo, mayHaveLostSnapshots());
    storage.compact(upTo);
    long now = storage.compactedIndex();
    marks.hitIf(now > before, SnapshotCoverage.LOG_COMPACTED);
    protocol.retainedLogs().setCompactedIndex(slot, now);
    List<EntryId> kept = retainedSnapshots(storage);
    long oldest = kept.isEmpty() ? 0 : kept.getLast().index();
    if (now > before && now > oldest) {
      throw protocol.fail(
          "LOG_REACHES_BACK",
          slot,
          "compacted its log to index " + now + ", past the oldest of its snapshots " + kept);
    }
    // A node that is short of space may keep a single metadata snapshot (durability.md rule F10).
    if (requiresFallback
        && now > before
        && kept.size() == 1
        && upTo == oldest
        && !mayHaveLostSnapshots()
        && !storage.snapshots().keptFull().isEmpty()) {
      throw protocol.fail(
          "LOG_REACHES_BACK", slot, "compacted its log up to its only snapshot " + kept);
    }
  }

  void requireFallback() {
    requiresFallback = true;
  }

  /// Checks that installing a snapshot discards the log only if the log lacks the snapshot's last
  /// entry.
  LogTermModel onInstall(SnapshotMeta snapshot, LogTermModel log, List<SimulatedFile> files) {
    EntryId last = snapshot.last();
    if (log.contains(last.index(), last.term())) {
      throw protocol.fail(
          "SUFFIX_STAYS",
          slot,
          "discarded log " + log + " although it contains the snapshot's last entry " + last);
    }
    requireDurable(files);
    marks.hit(SnapshotCoverage.SNAPSHOT_INSTALLED);
    return committedPrefix(last);
  }

  /// Checks that every finished snapshot file (one that no longer has a temporary name) would
  /// survive a power cut (durability.md rule F7).
  private void requireDurable(List<SimulatedFile> files) {
    if (!files.stream().allMatch(file -> file.isOnDisk(0, file.size()))) {
      throw protocol.fail(
          "SNAPSHOT_IS_DURABLE", slot, "discarded its log before a snapshot was durable");
    }
  }
}
