package io.bowline.raft.storage.directory.archive;

import java.util.Locale;

/// The extent of a file of consecutive records. A sealed segment has these fields in its name, so
/// that an archive can be listed without reading it.
///
/// @param after the index that precedes the first entry
/// @param last the index of the last entry; equal to `after` if there are only empty records
/// @param from the date at which the segment begins, in milliseconds since 1970
/// @param until the date up to which it is complete
/// @param bytes the length of its records. Any further bytes in the file are a torn write
record ArchiveSegment(long number, long after, long last, long from, long until, long bytes) {
  /// Returns a segment without records, to which `first` can be added.
  static ArchiveSegment before(long number, ArchiveRecord first) {
    long from = first.dated().from();
    return new ArchiveSegment(number, first.after(), first.after(), from, from, 0);
  }

  /// Returns whether the record continues this segment, by index and by date.
  boolean isContinuedBy(ArchiveRecord next) {
    return next.after() == last && next.dated().from() == until;
  }

  ArchiveSegment with(ArchiveRecord next) {
    return new ArchiveSegment(number, after, next.last(), from, next.until(), bytes + next.bytes());
  }

  String sealedName() {
    return String.format(
        Locale.ROOT, "%010d-%d-%d-%d-%d-%d.entries", number, after, last, from, until, bytes);
  }

  static String openName(long number) {
    return String.format(Locale.ROOT, "%010d.open", number);
  }
}
