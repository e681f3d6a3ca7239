package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Where the logs of all nodes begin, and which snapshots stand before them. */
public final class RetainedLogTracker {
  private final long[] logBegins;
  private final List<Supplier<List<EntryId>>> snapshots = new ArrayList<>();

  RetainedLogTracker(int nodes) {
    this.logBegins = new long[nodes];
    for (int slot = 0; slot < nodes; slot++) {
      snapshots.add(List::of);
    }
  }

  void opened(int slot, Supplier<List<EntryId>> kept) {
    snapshots.set(slot, kept);
  }

  void logBegins(int slot, long behind) {
    logBegins[slot] = behind;
  }

  /** The index before the first entry that the node there has kept. */
  public long logBegins(int slot) {
    return logBegins[slot];
  }

  /** Whether the node there has a snapshot of that index: it is durable before anybody knows it. */
  boolean isSnapshot(int slot, long index) {
    return snapshots.get(slot).get().stream().anyMatch(last -> last.index() == index);
  }
}
