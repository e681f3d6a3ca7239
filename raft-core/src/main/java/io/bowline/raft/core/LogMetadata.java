package io.bowline.raft.core;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.TermRun;
import io.bowline.raft.model.TermRuns;
import java.util.List;

/**
 * The log without its entries: its end, the term of each entry, and the replicated times of the
 * entries that may still be truncated.
 */
final class LogMetadata {
  private TermRuns terms;
  private EntryTimestamps times = new EntryTimestamps();
  private long lastTime;

  LogMetadata(LogShape shape) {
    this.terms = new TermRuns(shape.before());
    for (TermRun run : shape.runs()) {
      append(run.term(), run.first(), run.last());
    }
    this.lastTime = shape.lastTime();
    times.append(lastIndex(), lastTime, lastIndex());
  }

  /** The terms as runs: by them this log is compared with others. */
  TermRuns terms() {
    return terms;
  }

  long lastIndex() {
    return terms.lastIndex();
  }

  EntryId last() {
    return terms.last();
  }

  /** The term of an entry; 0 where there is none (§5.3: index 0). */
  long termAt(long index) {
    return terms.termAt(index);
  }

  EntryId idAt(long index) {
    return new EntryId(index, termAt(index));
  }

  /** Replicated time of the newest entry that was appended. */
  long lastTime() {
    return lastTime;
  }

  /** The replicated time of an entry that may still be truncated, or 0 where it is not known. */
  long timeAt(long index) {
    return index == lastIndex() ? lastTime : times.timeAt(index);
  }

  /** Adds entries of one term directly behind the last one. */
  void append(long term, long count, long time, long committed) {
    Invariant.TIME_ALONG_LOG.require(time >= lastTime, time, lastTime);
    long first = lastIndex() + 1;
    times.append(first, time, committed);
    append(term, first, lastIndex() + count);
    lastTime = time;
  }

  private void append(long term, long first, long last) {
    Invariant.LOG_WITHOUT_GAP.require(first == lastIndex() + 1, first, lastIndex() + 1);
    Invariant.TERMS_ALONG_LOG.require(term >= terms.lastTerm(), term, terms.lastTerm());
    terms.append(term, last);
  }

  /**
   * Adds the entries from {@code first} on, which must follow the last one; these are their runs.
   */
  void append(EntryBatch entries, List<TermRun> runsOfThem, long first, long committed) {
    long time = entries.timeAt(first);
    Invariant.TIME_ALONG_LOG.require(time >= lastTime, time, lastTime);
    for (int i = 0; i < runsOfThem.size(); i++) {
      TermRun run = runsOfThem.get(i);
      if (run.last() >= first) {
        append(run.term(), Math.max(first, run.first()), run.last());
      }
    }
    times.append(entries, first, committed);
    lastTime = entries.lastTime();
  }

  /** Drops everything: the log begins anew behind that entry, which has that time. */
  void beginBehind(EntryId last, long time) {
    terms = new TermRuns(last);
    times = new EntryTimestamps();
    times.append(last.index(), time, last.index());
    lastTime = time;
  }

  /** Drops the entries from {@code first} on. */
  void truncate(long first) {
    times.truncate(first);
    terms.truncate(first);
    lastTime = times.timeAt(lastIndex());
  }
}
