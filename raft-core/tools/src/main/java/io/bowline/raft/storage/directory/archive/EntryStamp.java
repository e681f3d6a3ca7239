package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;

/// Identifies an entry across histories. A group whose volumes were rolled back repeats indexes and
/// terms, but not the leader's timestamps, which are in nanoseconds.
record EntryStamp(EntryId id, long time) {
  static EntryStamp of(SnapshotMeta backup) {
    return new EntryStamp(backup.last(), backup.replicatedTime());
  }

  static EntryStamp ofLast(EntryBatch entries) {
    return new EntryStamp(entries.last(), entries.lastTime());
  }

  /// Returns whether one log cannot hold both this entry and the given ones.
  boolean conflictsWith(EntryBatch entries) {
    if (entries.isEmpty() || entries.lastIndex() < id.index()) {
      return false;
    }
    long first = entries.firstIndex();
    return first > id.index()
        ? entries.termAt(first) < id.term() || entries.timeAt(first) < time
        : entries.termAt(id.index()) != id.term() || entries.timeAt(id.index()) != time;
  }
}
