package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.directory.archive.Archive.Range;
import io.bowline.raft.storage.directory.archive.Archive.Target;
import io.bowline.raft.storage.directory.archive.ArchiveFolder.Content;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Finds the target of a restore among the folders of one group.
public final class ArchiveSearch {
  /// The number of elections that a new group may plausibly hold before its first backup.
  private static final long BOOTSTRAP_TERMS = 20;

  /// A rewind ends the old history before the new one begins, but the clocks may differ.
  private static final Duration MAX_OVERLAP = Duration.ofMinutes(1);

  /// The last entry that an archive dates at or before some time.
  private record Match(Archive archive, long index, boolean estimated) {}

  private ArchiveSearch() {}

  /// Returns the folder that has replaced all the others, as after a rewind. Being the newest
  /// proves nothing, because another cluster, a drill or a mistaken bootstrap can have written
  /// last.
  ///
  /// @param archives the folders of one group, oldest first
  /// @throws StorageException if there is no such folder; the message lists them all
  public static Archive currentHistory(List<Archive> archives) throws IOException {
    Archive newest = archives.getLast();
    for (Archive other : archives.subList(0, archives.size() - 1)) {
      // A mistaken bootstrap can overtake a stable group's term, but it has a shorter log. A rewind
      // skips far more terms, and a recovery continues the log.
      long minTerm = newest.lastIndex() < other.lastIndex() ? BOOTSTRAP_TERMS : 0;
      if (!newest.mayShareClusterWith(other)
          || other.lastDate().isAfter(newest.firstDate().plus(MAX_OVERLAP))
          || newest.firstTerm() <= Math.max(minTerm, other.highestTerm())) {
        throw severalHistories(archives);
      }
    }
    return newest;
  }

  /// Refuses a target that was found among several clusters, unless it is in the given one.
  public static void requireCluster(List<Archive> archives, Target target, String cluster)
      throws IOException {
    Archive chosen = target.archive();
    if (!cluster.equals(chosen.cluster())
        && !archives.stream().allMatch(chosen::mayShareClusterWith)) {
      throw severalHistories(archives);
    }
  }

  private static StorageException severalHistories(List<Archive> archives) throws IOException {
    List<String> folders = new ArrayList<>();
    for (Archive archive : archives) {
      List<ArchivedBackup> backups = archive.backups();
      long backupBytes = backups.isEmpty() ? 0 : archive.files().size(backups.getLast().file());
      folders.add(
          "%s (cluster %s, from %s until %s, last backup %d bytes, log %d bytes)"
              .formatted(
                  archive,
                  Objects.requireNonNullElse(archive.cluster(), "unknown"),
                  archive.firstDate(),
                  archive.lastDate(),
                  backupBytes,
                  archive.segmentBytes(0, Long.MAX_VALUE)));
    }
    return new StorageException(
        "group %s has several histories. To restore it, give one of these folders: %s"
            .formatted(archives.getFirst().group(), String.join("; ", folders)));
  }

  /// Chooses the last entry that was applied by the given time, in the archives of one group.
  public static Target locate(List<Archive> archives, Instant time) throws IOException {
    long millis = millis(time);
    List<Match> matches = new ArrayList<>();
    for (Archive archive : archives) {
      matches.addAll(matches(archive, millis));
    }
    if (matches.isEmpty()) {
      throw new StorageException(
          "cannot restore to "
              + time
              + ", which is outside the archive or in a gap"
              + Archive.nearest(archives, millis, r -> millis(r.from()), r -> millis(r.until())));
    }
    Match match = onlyMatch(matches, time);
    Target target = match.archive().locate(match.index());
    boolean estimated = target.estimated() || match.estimated();
    return new Target(target.archive(), target.backup(), target.last(), target.date(), estimated);
  }

  private static long millis(Instant time) {
    return Math.abs(time.getEpochSecond()) < Long.MAX_VALUE / 2_000
        ? time.toEpochMilli()
        : Long.signum(time.getEpochSecond()) * Long.MAX_VALUE;
  }

  private static List<Match> matches(Archive archive, long time) throws IOException {
    List<ArchiveSegment> segments = archive.segments();
    List<Match> found = new ArrayList<>();
    for (int i = 0; i < segments.size(); i++) {
      ArchiveSegment segment = segments.get(i);
      ArchiveSegment next = i + 1 < segments.size() ? segments.get(i + 1) : null;
      boolean continued = next != null && next.after() == segment.last() && next.from() == time;
      if (segment.from() <= time && time <= segment.until() && !continued) {
        found.add(matchIn(archive, segment, time));
      }
    }
    found.removeIf(match -> archive.rangeOf(match.index()) == null);
    for (Range range : archive.ranges()) {
      // The records can lag behind a backup, and a file that had only empty records can be missing.
      if (found.isEmpty() && millis(range.from()) <= time && time <= millis(range.until())) {
        long index =
            segments.stream()
                .filter(segment -> segment.until() <= time && range.contains(segment.last()))
                .mapToLong(ArchiveSegment::last)
                .reduce(range.firstIndex(), Math::max);
        found.add(new Match(archive, index, false));
      }
    }
    return found;
  }

  private static Match matchIn(Archive archive, ArchiveSegment segment, long time)
      throws IOException {
    Content content = archive.content(segment);
    for (ArchiveRecord record : content.records()) {
      long index = record.after();
      while (index < record.last() && record.dated().millisOf(index + 1) <= time) {
        index++;
      }
      if (record.until() > time || (record.until() == segment.until() && index == segment.last())) {
        return new Match(archive, index, record.dated().estimated());
      }
    }
    throw archive.corrupt(segment, content);
  }

  /// Chooses the entry that precedes the given one, in the archives of one group.
  public static Target locateBefore(List<Archive> archives, EntryId entry) throws IOException {
    long index = entry.index();
    List<Match> matches = new ArrayList<>();
    String problem = ", which is outside the archive or in a gap";
    for (Archive archive : archives) {
      DatedEntries found = archive.rangeOf(index - 1) == null ? null : archive.entry(index);
      if (found != null && found.entries().last().equals(entry)) {
        matches.add(new Match(archive, index - 1, false));
      } else if (found != null) {
        problem = ", because the archived entry at that index is " + found.entries().last();
      }
    }
    if (matches.isEmpty()) {
      throw new StorageException(
          "cannot restore to before entry "
              + entry
              + problem
              + Archive.nearest(archives, index - 1, Range::firstIndex, Range::lastIndex));
    }
    return onlyMatch(matches, "entry " + entry).archive().locate(index - 1);
  }

  private static Match onlyMatch(List<Match> matches, Object target) throws StorageException {
    if (matches.size() > 1) {
      throw new StorageException(
          target
              + " is ambiguous. It matches "
              + matches.stream()
                  .map(match -> "the state after entry " + match.index() + " in " + match.archive())
                  .toList()
              + ": give one folder, or an entry instead of a time");
    }
    return matches.getFirst();
  }
}
