package io.bowline.raft.protocol;

import io.bowline.raft.model.EntryId;
import java.util.List;

/// The metadata that the Raft core needs about a recovered log.
///
/// @param before the entry preceding the first one ([EntryId#ZERO] without a snapshot)
/// @param runs contiguous term runs, oldest first; empty if the log is empty
/// @param memberships the membership entries in the log, oldest first
/// @param lastTime the replicated time of [#last] in nanoseconds; 0 for [EntryId#ZERO]
public record LogShape(
    EntryId before, List<TermRun> runs, List<EntryBatch.MembershipAt> memberships, long lastTime) {
  /// A log that never held an entry.
  public static final LogShape EMPTY = new LogShape(EntryId.ZERO, List.of(), List.of(), 0);

  /// Returns the last entry, or `before` if the log is empty.
  public EntryId last() {
    if (runs.isEmpty()) {
      return before;
    }
    TermRun newest = runs.getLast();
    return new EntryId(newest.last(), newest.term());
  }
}
