package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.protocol.internal.TermRuns;
import java.util.List;

/// The core's view of the log, without payloads: its first and last index, each entry's term, and
/// the timestamps of the entries that may still be truncated.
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

  /// Returns the run-length encoded terms, which are used to compare logs.
  TermRuns terms() {
    return terms;
  }

  long lastIndex() {
    return terms.lastIndex();
  }

  EntryId last() {
    return terms.last();
  }

  /// Returns the term of an entry, or 0 if the index is outside the log.
  long termAt(long index) {
    return terms.termAt(index);
  }

  EntryId idAt(long index) {
    return new EntryId(index, termAt(index));
  }

  /// Returns the leader-assigned timestamp of the last entry.
  long lastTime() {
    return lastTime;
  }

  /// Returns the leader-assigned timestamp of an entry, or 0 if it is no longer known.
  long timeAt(long index) {
    return index == lastIndex() ? lastTime : times.timeAt(index);
  }

  /// Appends `count` entries with the same term and time.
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

  /// Appends the batch's entries from `first`, which must be the next index of the log.
  void append(EntryBatch entries, List<TermRun> termRuns, long first, long committed) {
    long time = entries.timeAt(first);
    Invariant.TIME_ALONG_LOG.require(time >= lastTime, time, lastTime);
    for (int i = 0; i < termRuns.size(); i++) {
      TermRun run = termRuns.get(i);
      if (run.last() >= first) {
        append(run.term(), Math.max(first, run.first()), run.last());
      }
    }
    times.append(entries, first, committed);
    lastTime = entries.lastTime();
  }

  /// Discards all entries and restarts the log after a snapshot's last entry.
  void resetAfter(EntryId last, long time) {
    terms = new TermRuns(last);
    times = new EntryTimestamps();
    times.append(last.index(), time, last.index());
    lastTime = time;
  }

  /// Discards the entries at or above `first`.
  void truncate(long first) {
    times.truncate(first);
    terms.truncate(first);
    lastTime = times.timeAt(lastIndex());
  }
}
