package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/// Tracks where each node's log starts and which snapshots the node retains.
public final class RetainedLogTracker {
  private final long[] compactedIndex;
  private final List<Supplier<List<EntryId>>> snapshots = new ArrayList<>();

  RetainedLogTracker(int nodes) {
    this.compactedIndex = new long[nodes];
    for (int slot = 0; slot < nodes; slot++) {
      snapshots.add(List::of);
    }
  }

  void opened(int slot, Supplier<List<EntryId>> kept) {
    snapshots.set(slot, kept);
  }

  void setCompactedIndex(int slot, long index) {
    compactedIndex[slot] = index;
  }

  /// Returns the index just before the node's first retained entry.
  public long compactedIndex(int slot) {
    return compactedIndex[slot];
  }

  /// Whether the node has a snapshot at the index. A snapshot is durable before it becomes visible.
  boolean hasSnapshotAt(int slot, long index) {
    return snapshots.get(slot).get().stream().anyMatch(last -> last.index() == index);
  }
}
