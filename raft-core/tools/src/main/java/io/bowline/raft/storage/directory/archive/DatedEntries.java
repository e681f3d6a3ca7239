package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.protocol.EntryBatch;
import java.time.Instant;

/// Archived entries and the clock of the record that dates them. Dates are in milliseconds since
/// the epoch.
///
/// @param from the earliest date that these entries can have
/// @param clock the wall clock of the record, by which all these entries had been applied
/// @param replicatedTime the group's replicated time at the record, in nanoseconds
/// @param estimated whether the record is too late or too doubtful to serve as the entries' date
public record DatedEntries(
    EntryBatch entries, long from, long clock, long replicatedTime, boolean estimated) {

  /// Returns the date of one of these entries.
  public Instant dateOf(long index) {
    return Instant.ofEpochMilli(millisOf(index));
  }

  /// An estimate counts backwards from the record. Replicated time never outruns real time
  /// (protocol.md rule 13), so the estimate is late rather than early, and a restore errs early.
  long millisOf(long index) {
    long age = estimated ? Math.max(0, replicatedTime - entries.timeAt(index)) / 1_000_000 : 0;
    return Math.max(from, clock - age);
  }

  DatedEntries range(long first, long last) {
    return new DatedEntries(entries.range(first, last), from, clock, replicatedTime, estimated);
  }
}
