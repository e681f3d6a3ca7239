package io.bowline.raft.storage.shared;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.protocol.internal.TermRuns;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.EntryExtentList;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/// Rebuilds one group's log index from its records in the shared log. To free old files, the
/// segment cleaner copies old entries to the end of the log, so they can appear after newer ones. A
/// gap in the indexes is therefore an error only if it remains when replay ends (durability.md,
/// host-directory rule D4).
final class GroupLogReplayer {
  private final EntryExtentList appended = new EntryExtentList();

  /// The cleaner's copies, as lists that are each in index order. Cleaning a segment adds at most
  /// one list. Replay keeps no object per extent, or it would need more heap than the running log
  /// did.
  private final List<EntryExtentList> moved = new ArrayList<>();

  /// Terms, keyed by the index from which each applies.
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
    moved.forEach(copies -> copies.truncate(first));
    moved.removeIf(copies -> copies.size() == 0);
    terms.tailMap(first).clear();
    memberships.tailMap(first).clear();
    last = 0;
  }

  void moved(EntryBatch entries, long logPosition) {
    if (moved.isEmpty() || entries.firstIndex() <= lastMovedIndex()) {
      moved.add(new EntryExtentList());
    }
    moved.getLast().add(EntryExtent.of(entries, logPosition));
    trackTermsAndMemberships(entries);
  }

  private long lastMovedIndex() {
    if (moved.isEmpty()) {
      return 0;
    }
    EntryExtentList copies = moved.getLast();
    return copies.get(copies.size() - 1).last();
  }

  /// Forgets the locations of the entries up to `index`, as the running log did.
  void compacted(long index) {
    appended.dropTo(index);
    moved.forEach(copies -> copies.dropTo(index));
    moved.removeIf(copies -> copies.size() == 0);
  }

  /// Adds no term for entries that have the term of an earlier index. Terms never decrease along a
  /// log, so any entries between the two that are replayed later have that term too.
  private void trackTermsAndMemberships(EntryBatch entries) {
    for (TermRun run : entries.termRuns()) {
      Map.Entry<Long, Long> before = terms.floorEntry(run.first());
      if (before == null || before.getValue() != run.term()) {
        terms.put(run.first(), run.term());
      }
    }
    entries.memberships().forEach(entry -> memberships.put(entry.id().index(), entry));
    if (entries.lastIndex() >= last) {
      last = entries.lastIndex();
      lastTime = entries.lastTime();
    }
  }

  /// Builds the index after all records have been replayed.
  ///
  /// @throws IllegalArgumentException if entries are missing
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

  /// Returns the locations of all entries in index order. It merges the entries found where they
  /// were appended with those that were copied to free an old segment file. An entry that appears
  /// in both sets is identical in both.
  private EntryExtentList merged(long first) {
    List<EntryExtentList> sources = new ArrayList<>(moved);
    if (appended.size() > 0) {
      sources.add(0, appended);
    }
    int[] positions = new int[sources.size()];
    // Of two records that start at the same index, prefer the later copy.
    PriorityQueue<Integer> order =
        new PriorityQueue<>(
            Comparator.<Integer>comparingLong(i -> sources.get(i).get(positions[i]).first())
                .thenComparing(Comparator.reverseOrder()));
    for (int i = 0; i < sources.size(); i++) {
      order.add(i);
    }
    EntryExtentList extents =
        new EntryExtentList(sources.stream().mapToInt(EntryExtentList::size).sum());
    long next = first;
    while (!order.isEmpty()) {
      int source = order.remove();
      EntryExtent extent = sources.get(source).get(positions[source]++);
      if (positions[source] < sources.get(source).size()) {
        order.add(source);
      }
      if (extent.first() > next) {
        throw new IllegalArgumentException(
            "log entries " + next + " to " + (extent.first() - 1) + " are missing");
      } else if (extent.last() >= next) {
        extents.add(extent.clampTo(next, Long.MAX_VALUE));
        next = extent.last() + 1;
      }
    }
    return extents;
  }
}
