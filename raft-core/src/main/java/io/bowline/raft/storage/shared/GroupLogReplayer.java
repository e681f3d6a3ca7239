package io.bowline.raft.storage.shared;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.TermRun;
import io.bowline.raft.model.TermRuns;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Rebuilds one group's log index from its records in the shared log. To free old files, the segment
 * cleaner copies old entries to the end of the log, so they can appear after newer ones. A gap in
 * the indexes is therefore an error only if it remains when replay ends (durability.md,
 * host-directory rule D4).
 */
final class GroupLogReplayer {
  private final EntryExtentList appended = new EntryExtentList();
  private final TreeMap<Long, EntryExtent> moved = new TreeMap<>();

  /** Terms, keyed by the index from which each applies. */
  private final TreeMap<Long, Long> terms = new TreeMap<>();

  private final TreeMap<Long, MembershipAt> memberships = new TreeMap<>();
  private long last;
  private long lastTime;

  void appended(EntryBatch entries, long logPosition) {
    long first = entries.firstIndex();
    if (first <= last) {
      truncate(first);
    }
    appended.add(EntryExtent.of(entries, logPosition));
    trackTermsAndMemberships(entries);
  }

  private void truncate(long first) {
    appended.truncate(first);
    moved.tailMap(first).clear();
    moved.replaceAll((index, extent) -> extent.clampTo(0, first - 1));
    terms.tailMap(first).clear();
    memberships.tailMap(first).clear();
    last = 0;
  }

  void moved(EntryBatch entries, long logPosition) {
    moved.put(entries.firstIndex(), EntryExtent.of(entries, logPosition));
    trackTermsAndMemberships(entries);
  }

  private void trackTermsAndMemberships(EntryBatch entries) {
    for (TermRun run : entries.termRuns()) {
      Map.Entry<Long, Long> before = terms.floorEntry(run.first());
      if (run.first() != last + 1 || before == null || before.getValue() != run.term()) {
        terms.put(run.first(), run.term());
      }
    }
    entries.memberships().forEach(entry -> memberships.put(entry.id().index(), entry));
    if (entries.lastIndex() >= last) {
      last = entries.lastIndex();
      lastTime = entries.lastTime();
    }
  }

  /**
   * Builds the index after all records have been replayed.
   *
   * @throws IllegalArgumentException if entries are missing
   */
  GroupLogIndex buildIndex(Incarnation owner, MetadataCodec.LogStart begin, AtomicLong liveBytes) {
    long before = begin.before().index();
    EntryExtentList extents = merged(before + 1);
    TermRuns runs = new TermRuns(begin.before());
    for (long next = before + 1; next <= last; next = runs.lastIndex() + 1) {
      Long until = terms.higherKey(next);
      runs.append(
          Objects.requireNonNull(terms.floorEntry(next)).getValue(),
          until == null ? last : until - 1);
    }
    LogShape shape =
        new LogShape(
            begin.before(),
            runs.all(),
            List.copyOf(memberships.tailMap(before + 1).values()),
            last > before ? lastTime : begin.time());
    return new GroupLogIndex(owner, shape, extents, liveBytes);
  }

  /**
   * Returns the locations of all entries in index order. It merges the entries found where they
   * were appended with those that were copied to free an old segment file. An entry that appears in
   * both sets is identical in both.
   */
  private EntryExtentList merged(long first) {
    EntryExtentList extents = new EntryExtentList();
    Deque<EntryExtent> copies = new ArrayDeque<>(moved.values());
    long next = first;
    for (int i = 0; i < appended.size() || !copies.isEmpty(); ) {
      boolean isCopy =
          i == appended.size()
              || (!copies.isEmpty() && copies.element().first() <= appended.get(i).first());
      EntryExtent extent = isCopy ? copies.remove() : appended.get(i++);
      if (extent.first() > next) {
        throw new IllegalArgumentException(
            "entries " + next + " to " + (extent.first() - 1) + " are missing");
      } else if (extent.last() >= next) {
        extents.add(extent.clampTo(next, Long.MAX_VALUE));
        next = extent.last() + 1;
      }
    }
    return extents;
  }
}
