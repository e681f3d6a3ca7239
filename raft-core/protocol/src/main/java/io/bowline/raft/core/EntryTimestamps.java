package io.bowline.raft.core;

import io.bowline.raft.protocol.EntryBatch;
import java.util.Arrays;

/// Stores the leader-assigned timestamps ("replicated time") of the entries that may still be
/// truncated, run-length encoded. After a truncation, they let the core check that new entries are
/// not earlier than the last retained one. The times of older entries may be discarded.
final class EntryTimestamps {
  /// The first log index of each run, a range of consecutive entries with the same timestamp. A run
  /// ends just before the next one starts.
  private long[] firstIndexes = new long[16];

  private long[] times = new long[16];
  private int runs;

  /// Sets the timestamp of the entries from `first` onward. May forget the timestamps of entries
  /// below the commit index, because those can no longer be truncated.
  void append(long first, long time, long commitIndex) {
    if (runs > 0 && times[runs - 1] == time) {
      return;
    }
    if (runs == firstIndexes.length) {
      compactOrGrow(commitIndex);
    }
    firstIndexes[runs] = first;
    times[runs++] = time;
  }

  /// Records the times of the batch's entries from index `first` onward.
  void append(EntryBatch entries, long first, long commitIndex) {
    if (entries.timeAt(first) == entries.lastTime()) {
      append(first, entries.lastTime(), commitIndex);
      return;
    }
    for (EntryBatch.Cursor entry = entries.cursor(); entry.next(); ) {
      if (entry.index() >= first) {
        append(entry.index(), entry.time(), commitIndex);
      }
    }
  }

  private void compactOrGrow(long commitIndex) {
    int obsolete = 0;
    while (obsolete + 1 < runs && firstIndexes[obsolete + 1] <= commitIndex) {
      obsolete++;
    }
    runs -= obsolete;
    System.arraycopy(firstIndexes, obsolete, firstIndexes, 0, runs);
    System.arraycopy(times, obsolete, times, 0, runs);
    if (runs > firstIndexes.length / 2) {
      firstIndexes = Arrays.copyOf(firstIndexes, firstIndexes.length * 2);
      times = Arrays.copyOf(times, times.length * 2);
    }
  }

  /// Discards the times of entries at or above `first`.
  void truncate(long first) {
    while (runs > 0 && firstIndexes[runs - 1] >= first) {
      runs--;
    }
  }

  /// Returns the leader-assigned timestamp of an entry, or 0 if it has been discarded.
  long timeAt(long index) {
    int run = runs - 1;
    while (run >= 0 && firstIndexes[run] > index) {
      run--;
    }
    return run < 0 ? 0 : times[run];
  }
}
