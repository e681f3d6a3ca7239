package io.bowline.raft.model;

/// The index and term of a log entry, printed as `index@term` (§5.3). The first entry has index 1.
public record EntryId(long index, long term) {
  /// The largest valid term, index, round or time. It leaves headroom so that additions cannot
  /// overflow.
  public static final long MAX_NUMBER = (1L << 62) - 1;

  /// The position before the first entry.
  public static final EntryId ZERO = new EntryId(0, 0);

  /// Returns whether a log ending at this entry is at least as up-to-date as one ending at `other`
  /// (§5.4.1).
  public boolean atLeastAsUpToDateAs(EntryId other) {
    return term > other.term || (term == other.term && index >= other.index);
  }

  @Override
  public String toString() {
    return index + "@" + term;
  }
}
