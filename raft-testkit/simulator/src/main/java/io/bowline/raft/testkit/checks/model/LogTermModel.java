package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.TermRun;
import java.util.Arrays;
import java.util.List;

/// A log reduced to the run-length encoded terms of its entries. This suffices to compare logs,
/// because an index and term identify an entry and all entries before it (Raft paper, section 5.3).
public final class LogTermModel {
  private long[] firsts = new long[8];
  private long[] terms = new long[8];
  private int count;
  private long last;

  /// Fills an empty log up to the given entry, with that entry's term.
  public void fillTo(EntryId entry) {
    append(1, entry.index(), entry.term());
  }

  public LogTermModel copy() {
    LogTermModel twin = new LogTermModel();
    twin.firsts = firsts.clone();
    twin.terms = terms.clone();
    twin.count = count;
    twin.last = last;
    return twin;
  }

  public long last() {
    return last;
  }

  /// Returns the number of runs of entries with equal terms.
  public int count() {
    return count;
  }

  public long lastTerm() {
    return count == 0 ? 0 : terms[count - 1];
  }

  /// Returns the term at the index, or 0 if there is no such entry.
  public long termAt(long index) {
    if (index < 1 || index > last) {
      return 0;
    }
    int at = count - 1;
    // Search backwards, because most lookups are near the end of the log.
    while (firsts[at] > index) {
      at--;
    }
    return terms[at];
  }

  public boolean contains(long index, long term) {
    return term != 0 && termAt(index) == term;
  }

  /// Appends an inclusive range of entries, replacing all entries from `first` on.
  void append(long first, long to, long term) {
    if (first > last + 1) {
      throw new IllegalArgumentException(
          "entries from index " + first + " leave a gap after index " + last);
    }
    truncate(first - 1);
    if (count == 0 || terms[count - 1] != term) {
      if (count == firsts.length) {
        firsts = Arrays.copyOf(firsts, 2 * count);
        terms = Arrays.copyOf(terms, 2 * count);
      }
      firsts[count] = first;
      terms[count] = term;
      count++;
    }
    last = to;
  }

  public void append(List<TermRun> runs) {
    for (TermRun run : runs) {
      append(run.first(), run.last(), run.term());
    }
  }

  /// Appends the other log's entries from the end of this log up to index `to`.
  public void extendFrom(LogTermModel other, long to) {
    for (int at = 0; at < other.count; at++) {
      long end = at + 1 < other.count ? other.firsts[at + 1] - 1 : other.last;
      long from = Math.max(last + 1, other.firsts[at]);
      if (from <= Math.min(end, to)) {
        append(from, Math.min(end, to), other.terms[at]);
      }
    }
  }

  void truncate(long newLast) {
    last = Math.min(last, newLast);
    while (count > 0 && firsts[count - 1] > last) {
      count--;
    }
  }

  public boolean isSameAs(LogTermModel other) {
    if (count != other.count || last != other.last) {
      return false;
    }
    for (int at = 0; at < count; at++) {
      if (firsts[at] != other.firsts[at] || terms[at] != other.terms[at]) {
        return false;
      }
    }
    return true;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("[");
    for (int at = Math.max(0, count - 4); at < count; at++) {
      long end = at + 1 < count ? firsts[at + 1] - 1 : last;
      text.append(firsts[at]).append("..").append(end).append('@').append(terms[at]).append(' ');
    }
    return text.toString().trim() + "]";
  }
}
