package io.bowline.raft.protocol.internal;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.TermRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The run-length encoded terms of a log's entries.
///
/// Terms suffice to compare logs, because an index and term identify an entry and all its
/// predecessors (Log Matching, §5.3). After compaction the log may start at any index. Appending a
/// batch from one term takes constant time. Not thread-safe.
public final class TermRuns {
  private EntryId before;

  /// Run i holds the entries from `firsts[i]` to just before firsts[i + 1] or to lastIndex.
  private long[] firsts = new long[16];

  private long[] terms = new long[16];
  private int count;
  private long lastIndex;

  /// Creates an instance for an empty log.
  ///
  /// @param before the entry preceding the first one; [EntryId#ZERO] without a snapshot
  public TermRuns(EntryId before) {
    this.before = before;
    this.lastIndex = before.index();
  }

  /// Returns the ID of the entry preceding the log's first entry.
  public EntryId before() {
    return before;
  }

  /// Discards the entries up to and including `index`, which a snapshot covers.
  public void forgetTo(long index) {
    if (index <= before.index()) {
      return;
    }
    before = new EntryId(index, termAt(index));
    int gone = 0;
    while (gone < count && (gone + 1 < count ? firsts[gone + 1] - 1 : lastIndex) <= index) {
      gone++;
    }
    count -= gone;
    System.arraycopy(firsts, gone, firsts, 0, count);
    System.arraycopy(terms, gone, terms, 0, count);
    if (count > 0) {
      firsts[0] = Math.max(firsts[0], index + 1);
    }
  }

  /// The index of the last entry, or of the one before the first if there is none.
  public long lastIndex() {
    return lastIndex;
  }

  /// Returns the term at [#lastIndex()].
  public long lastTerm() {
    return count == 0 ? before.term() : terms[count - 1];
  }

  /// The last entry, or the one before the first if there is none.
  public EntryId last() {
    return new EntryId(lastIndex, lastTerm());
  }

  /// Returns the term of an entry, or 0 if it is unknown or the index is 0 (§5.3).
  public long termAt(long index) {
    if (index > lastIndex || index <= before.index()) {
      return index == before.index() ? before.term() : 0;
    }
    return terms[runAt(index)];
  }

  /// Returns whether the log contains the entry, and hence its predecessors (Log Matching, §5.3).
  /// Entries below [#before()] are committed and count as matching.
  public boolean holds(EntryId id) {
    return id.index() <= lastIndex
        && (id.index() < before.index() || termAt(id.index()) == id.term());
  }

  /// Appends entries of the given term, up to and including index `to`.
  public void append(long term, long to) {
    if (count == 0 || terms[count - 1] != term) {
      if (count == terms.length) {
        firsts = Arrays.copyOf(firsts, count * 2);
        terms = Arrays.copyOf(terms, count * 2);
      }
      firsts[count] = lastIndex + 1;
      terms[count++] = term;
    }
    lastIndex = to;
  }

  /// Drops the entries from `first` on.
  public void truncate(long first) {
    lastIndex = Math.min(lastIndex, first - 1);
    while (count > 0 && firsts[count - 1] >= first) {
      count--;
    }
  }

  /// Returns the first received index that is missing or conflicts with this log, or the last
  /// received index plus 1 if all match.
  public long firstNew(List<TermRun> received) {
    long next = received.getFirst().first();
    for (int i = 0; i < received.size(); i++) {
      TermRun run = received.get(i);
      while (next <= run.last()) {
        if (next > before.index() && termAt(next) != run.term()) {
          return next;
        }
        next = Math.min(run.last(), endOfRun(next)) + 1;
      }
    }
    return next;
  }

  /// Returns up to `atMost` runs (ranges of entries with one term) at or below `index`, newest
  /// first. The oldest run may include [#before()], the entry that precedes the log.
  public List<TermRun> below(long index, int atMost) {
    List<TermRun> found = new ArrayList<>();
    long last = Math.min(index, lastIndex);
    while (last > before.index() && found.size() < atMost) {
      int run = runAt(last);
      found.add(new TermRun(terms[run], firsts[run], last));
      last = firsts[run] - 1;
    }
    if (last > 0 && last == before.index()) {
      addBefore(found, atMost);
    }
    return found;
  }

  private void addBefore(List<TermRun> found, int atMost) {
    int size = found.size();
    TermRun lowest = size == 0 ? null : found.get(size - 1);
    if (lowest != null && lowest.term() == before.term()) {
      found.set(size - 1, new TermRun(lowest.term(), before.index(), lowest.last()));
    } else if (size < atMost) {
      found.add(new TermRun(before.term(), before.index(), before.index()));
    }
  }

  /// All runs, oldest first.
  public List<TermRun> all() {
    List<TermRun> runs = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      runs.add(new TermRun(terms[i], firsts[i], i + 1 < count ? firsts[i + 1] - 1 : lastIndex));
    }
    return runs;
  }

  /// Returns the highest index at which this log has the same term as another node's log, given as
  /// per-term index ranges. Returns 0 if there is none.
  public long lastCommon(List<TermRun> theirs) {
    for (int i = 0; i < theirs.size(); i++) {
      TermRun run = theirs.get(i);
      long mine = lastWithTermAtMost(run.term(), run.last());
      if (mine >= run.first() && termAt(mine) == run.term()) {
        return mine;
      }
    }
    return 0;
  }

  /// The highest index up to `limit` whose term is at most `term`.
  public long lastWithTermAtMost(long term, long limit) {
    long index = Math.min(limit, lastIndex);
    while (index > before.index() && termAt(index) > term) {
      index = firsts[runAt(index)] - 1;
    }
    return index;
  }

  private long endOfRun(long index) {
    if (index <= before.index()) {
      return before.index();
    }
    int run = runAt(index);
    return run == count - 1 ? lastIndex : firsts[run + 1] - 1;
  }

  private int runAt(long index) {
    if (firsts[count - 1] <= index) {
      return count - 1;
    }
    int found = Arrays.binarySearch(firsts, 0, count, index);
    return found >= 0 ? found : -found - 2;
  }
}
