package io.bowline.raft.rocksdb;

import io.bowline.raft.rocksdb.TimerTable.Slot;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/// Remembers ranges of a [TimerTable]'s queue that hold no timer. Every renewal leaves a tombstone,
/// and RocksDB would step over them all whenever it looks for the next timer.
///
/// The gaps follow the open transaction. They are never stored, and forgetting one costs only time,
/// so replicas need not agree on them. Owned by the thread that applies commands.
final class TimerGaps {
  private static final int MAX_GAPS = 512;

  /// Maps each start to its exclusive end. Invariant: no two gaps touch, and none holds a timer.
  private final NavigableMap<Slot, Slot> gaps = new TreeMap<>();

  /// Records that there is no timer from `start` to just before `end`.
  void add(Slot start, Slot end) {
    Map.Entry<Slot, Slot> before = gaps.lowerEntry(start);
    Slot first = before == null || before.getValue().isBefore(start) ? start : before.getKey();
    Slot last = skip(end);
    gaps.subMap(first, true, last, true).clear();
    gaps.put(first, last);
    if (gaps.size() > MAX_GAPS) {
      // Keep the wider half, because tombstones accumulate in proportion to time.
      double[] widths = gaps.entrySet().stream().mapToDouble(TimerGaps::width).sorted().toArray();
      gaps.entrySet().removeIf(gap -> width(gap) <= widths[MAX_GAPS / 2]);
    }
  }

  private static double width(Map.Entry<Slot, Slot> gap) {
    return (double) gap.getValue().deadline() - gap.getKey().deadline();
  }

  /// Splits the gap around a new timer. Even an empty gap after it keeps a scan from going on.
  void onTimerAdded(Slot slot) {
    Slot end = skip(slot);
    if (slot.isBefore(end)) {
      gaps.put(gaps.floorKey(slot), slot);
    }
    add(slot.next(), slot.isBefore(end) ? end : slot.next());
  }

  /// Returns the end of the gap that contains the slot, or else the slot.
  Slot skip(Slot slot) {
    Map.Entry<Slot, Slot> gap = gaps.floorEntry(slot);
    return gap != null && slot.isBefore(gap.getValue()) ? gap.getValue() : slot;
  }

  /// Returns the start of the first gap after the slot.
  Slot nextStart(Slot slot) {
    return Objects.requireNonNullElse(gaps.higherKey(slot), Slot.END);
  }
}
