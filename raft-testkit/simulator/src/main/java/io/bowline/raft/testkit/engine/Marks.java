package io.bowline.raft.testkit.engine;

import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Counts how often each rare event of interest ([Mark]) occurred in one simulation run. Not
/// thread-safe.
public final class Marks {
  private final Map<Mark, long[]> counts = new HashMap<>();

  /// The newest term that had a leader.
  public long newestTerm;

  /// The number of power cuts that hit all nodes at once.
  public long cutsOfAll;

  /// Simulated time of the last leader crash in nanoseconds, or negative if there was none.
  public long leaderDiedAt = Long.MIN_VALUE;

  /// Simulated time of the last client crash in nanoseconds, or negative if there was none.
  public long clientDiedAt = Long.MIN_VALUE;

  /// Creates empty counters.
  public Marks() {}

  public void hit(Mark mark) {
    counts.computeIfAbsent(mark, _ -> new long[1])[0]++;
  }

  public void hitIf(boolean happened, Mark mark) {
    if (happened) {
      hit(mark);
    }
  }

  /// Returns how often each rare event occurred, keyed by [Mark#text]. Events that never occurred
  /// are omitted.
  public SortedMap<String, Long> seen() {
    SortedMap<String, Long> seen = new TreeMap<>();
    counts.forEach((mark, count) -> seen.put(mark.text(), count[0]));
    return seen;
  }
}
