package io.bowline.raft.storage.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.archive.ArchiveFolder.Content;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.DoubleConsumer;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the archive of one group and bootstrap ID, as it was when it was found. It takes no lock
 * and changes no file, so the archiver may be running.
 *
 * <p>The state after an entry can be restored if a backup ends at or before that entry, and every
 * entry in between is archived. Each refusal names the nearest targets that can be restored.
 */
public final class Archive {
  private static final Pattern FOLDER_NAME =
      Pattern.compile("(?!\\.{2,3}[0-9a-f]{32}$)([\\w.-]{1,63})\\.([0-9a-f]{32})");

  /** A backup that ends with the entry {@code last}, and that was complete at {@code date}. */
  public record Backup(
      Path file, EntryId last, Instant date, int featureLevel, int applicationLevel) {}

  /** Entries and times that can all be restored. Both ends are included. */
  public record Range(long firstIndex, Instant from, long lastIndex, Instant until) {
    boolean contains(long index) {
      return firstIndex <= index && index <= lastIndex;
    }
  }

  /**
   * The recipe for the state after the entry {@code last}: a verified backup, and then {@link
   * #entries}.
   *
   * @param date the date of that entry
   * @param estimated whether that date, or the choice of the entry, relies on an estimate
   */
  public record Target(
      Archive archive, Backup backup, EntryId last, Instant date, boolean estimated) {
    /** Returns the consecutive entries after the backup, up to {@link #last}. */
    public Cursor entries() {
      return archive.read(backup.last().index() + 1, last.index());
    }
  }

  /** The last entry that an archive dates at or before some time. */
  private record Match(Archive archive, long index, boolean estimated) {}

  private final ArchiveFolder folder;
  private final GroupId group;
  private final List<Backup> backups;
  private final List<Long> openNumbers;
  private final List<ArchiveSegment> segments;
  private final List<Range> ranges = new ArrayList<>();

  /** An open segment whose later entries are unreadable, or null if there is none. */
  private @Nullable Path corruptOpenFile;

  private Archive(ArchiveFolder folder, GroupId group) throws IOException {
    this.folder = folder;
    this.group = group;
    backups = folder.backups();
    // List the open segments first, so that one that is being sealed is not missed.
    TreeMap<Long, ArchiveSegment> byNumber = new TreeMap<>();
    openNumbers = new ArrayList<>(folder.openSegments());
    folder.sealedSegments().forEach(segment -> byNumber.put(segment.number(), segment));
    openNumbers.removeIf(byNumber::containsKey);
    for (long number : openNumbers) {
      Content content = folder.readOpen(number);
      if (content.extent() != null) {
        byNumber.put(number, content.extent());
      }
      if (content.corrupt()) {
        corruptOpenFile = folder.openFile(number);
      }
    }
    segments = List.copyOf(byNumber.values());
    for (Backup backup : backups) {
      if (rangeOf(backup.last().index()) == null) {
        ranges.add(rangeFrom(backup));
      }
    }
  }

  private Range rangeFrom(Backup backup) {
    long last = backup.last().index();
    Instant until = backup.date();
    for (ArchiveSegment segment : segments) {
      if (segment.after() <= last && last <= segment.last()) {
        last = segment.last();
        until = Instant.ofEpochMilli(segment.until());
      }
    }
    Instant from = backup.date();
    return new Range(backup.last().index(), from, last, until.isAfter(from) ? until : from);
  }

  private @Nullable Range rangeOf(long index) {
    return ranges.stream().filter(range -> range.contains(index)).findFirst().orElse(null);
  }

  /** Returns whether the path is an archiver's directory, or one of the folders in it. */
  public static boolean isArchive(Disk disk, Path directory) throws IOException {
    return !folderPaths(disk, directory).isEmpty();
  }

  /**
   * Finds the archives in an archiver's directory, or opens one folder. Sorts them by group, and
   * then by the date at which they end.
   *
   * @throws StorageException if there is none
   */
  public static List<Archive> find(Disk disk, Path directory) throws IOException {
    List<Archive> found = new ArrayList<>();
    for (Path path : folderPaths(disk, directory)) {
      Matcher name = FOLDER_NAME.matcher(String.valueOf(path.getFileName()));
      if (name.matches()) {
        ArchiveFolder folder = new ArchiveFolder(disk, path, FoundingId.parse(name.group(2)));
        found.add(new Archive(folder, GroupId.of(name.group(1))));
      }
    }
    if (found.isEmpty()) {
      throw new StorageException(
          directory
              + " is not an archive: give the directory of 'bowline admin archive', or one of its "
              + "folders, which are named GROUP.BOOTSTRAP_ID");
    }
    found.sort(Comparator.comparing(Archive::group).thenComparing(Archive::lastDate));
    return found;
  }

  private static List<Path> folderPaths(Disk disk, Path directory) throws IOException {
    Path absolute = directory.toAbsolutePath().normalize();
    if (FOLDER_NAME.matcher(String.valueOf(absolute.getFileName())).matches()) {
      return disk.exists(absolute) ? List.of(absolute) : List.of();
    }
    return disk.list(directory).stream()
        .filter(FOLDER_NAME.asMatchPredicate())
        .map(directory::resolve)
        .toList();
  }

  private long lastDate() {
    return segments.isEmpty() ? 0 : segments.get(segments.size() - 1).until();
  }

  public Path folder() {
    return folder.path();
  }

  public GroupId group() {
    return group;
  }

  public FoundingId bootstrapId() {
    return folder.bootstrapId();
  }

  /** Returns the backups, oldest first. */
  public List<Backup> backups() {
    return backups;
  }

  /** Returns the ranges that can be restored, oldest first. A gap lies between any two. */
  public List<Range> ranges() {
    return List.copyOf(ranges);
  }

  /** Returns the highest term of the backups and of the last intact entries. */
  public long highestTerm() throws IOException {
    long term = 0;
    for (int i = segments.size() - 1; i >= 0 && term == 0; i--) {
      if (segments.get(i).last() > segments.get(i).after()) {
        for (ArchiveRecord record : content(segments.get(i)).records()) {
          EntryBatch entries = record.dated().entries();
          term = entries.isEmpty() ? term : entries.last().term();
        }
      }
    }
    return backups.stream().mapToLong(backup -> backup.last().term()).reduce(term, Math::max);
  }

  /** Chooses the last entry that was applied by the given time, in the archives of one group. */
  public static Target locate(List<Archive> archives, Instant time) throws IOException {
    long millis = millis(time);
    List<Match> matches = new ArrayList<>();
    for (Archive archive : archives) {
      matches.addAll(archive.matches(millis));
    }
    if (matches.isEmpty()) {
      throw new StorageException(
          "cannot restore to "
              + time
              + ", which is outside the archive or in a gap"
              + nearest(archives, millis, r -> millis(r.from()), r -> millis(r.until())));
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

  private List<Match> matches(long time) throws IOException {
    List<Match> found = new ArrayList<>();
    for (int i = 0; i < segments.size(); i++) {
      ArchiveSegment segment = segments.get(i);
      ArchiveSegment next = i + 1 < segments.size() ? segments.get(i + 1) : null;
      boolean continued = next != null && next.after() == segment.last() && next.from() == time;
      if (segment.from() <= time && time <= segment.until() && !continued) {
        found.add(matchIn(segment, time));
      }
    }
    found.removeIf(match -> rangeOf(match.index()) == null);
    for (Range range : ranges) {
      // The marks can lag behind a backup, and a file that had only marks can be missing.
      if (found.isEmpty() && millis(range.from()) <= time && time <= millis(range.until())) {
        long index =
            segments.stream()
                .filter(segment -> segment.until() <= time && range.contains(segment.last()))
                .mapToLong(ArchiveSegment::last)
                .reduce(range.firstIndex(), Math::max);
        found.add(new Match(this, index, false));
      }
    }
    return found;
  }

  private Match matchIn(ArchiveSegment segment, long time) throws IOException {
    Content content = content(segment);
    for (ArchiveRecord record : content.records()) {
      long index = record.after();
      while (index < record.last() && record.dated().millisOf(index + 1) <= time) {
        index++;
      }
      if (record.until() > time || (record.until() == segment.until() && index == segment.last())) {
        return new Match(this, index, record.dated().estimated());
      }
    }
    throw corrupt(segment, content);
  }

  /** Chooses the entry that precedes the given one, in the archives of one group. */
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
              + nearest(archives, index - 1, Range::firstIndex, Range::lastIndex));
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
    return matches.get(0);
  }

  /** Chooses the last archived entry. Refuses if the result would lack later entries. */
  public Target locateLast() throws IOException {
    requireIntactEnd();
    long lastBackup = backups.isEmpty() ? 0 : backups.get(backups.size() - 1).last().index();
    return locate(segments.stream().mapToLong(ArchiveSegment::last).reduce(lastBackup, Math::max));
  }

  private void requireIntactEnd() throws StorageException {
    if (corruptOpenFile != null) {
      throw StorageException.corrupt(
          corruptOpenFile
              + " is corrupt, so the last entries may be missing"
              + nearest(List.of(this), Long.MAX_VALUE, Range::firstIndex, Range::lastIndex));
    }
  }

  /** Chooses the newest intact backup from which the state after the entry can be restored. */
  public Target locate(long index) throws IOException {
    Range range = rangeOf(index);
    if (range == null) {
      throw new StorageException(
          "cannot restore to entry "
              + index
              + ", which is outside the archive or in a gap"
              + nearest(List.of(this), index, Range::firstIndex, Range::lastIndex));
    }
    String problem = "";
    for (int i = backups.size() - 1; i >= 0; i--) {
      Backup backup = backups.get(i);
      if (backup.last().index() <= index && range.contains(backup.last().index())) {
        try {
          folder.verify(backup);
        } catch (StorageException e) {
          problem = problem.isEmpty() ? String.valueOf(e.getMessage()) : problem;
          continue;
        }
        return target(backup, index);
      }
    }
    throw new StorageException(problem + nextBackup(index));
  }

  private Target target(Backup backup, long index) throws IOException {
    EntryId base = backup.last();
    DatedEntries last = index == base.index() ? null : entry(index);
    if (last == null) {
      return new Target(this, backup, base, backup.date(), false);
    }
    DatedEntries overlap = entry(base.index());
    if (overlap != null && !overlap.entries().last().equals(base)) {
      throw new StorageException(
          backup.file()
              + " has another history than the archived entry "
              + overlap.entries().last()
              + nextBackup(index));
    }
    return new Target(this, backup, last.entries().last(), last.dateOf(index), last.estimated());
  }

  private @Nullable DatedEntries entry(long index) throws IOException {
    return read(index, index).next();
  }

  /** Describes the closest ends of ranges on both sides of a time or an index. */
  private static String nearest(
      List<Archive> archives, long target, ToLongFunction<Range> start, ToLongFunction<Range> end) {
    List<Range> all = archives.stream().flatMap(archive -> archive.ranges.stream()).toList();
    List<String> found = new ArrayList<>();
    all.stream()
        .filter(range -> end.applyAsLong(range) <= target)
        .max(Comparator.comparingLong(end))
        .ifPresent(range -> found.add(describe(range.until(), range.lastIndex())));
    all.stream()
        .filter(range -> start.applyAsLong(range) > target)
        .min(Comparator.comparingLong(start))
        .ifPresent(range -> found.add(describe(range.from(), range.firstIndex())));
    if (all.isEmpty()) {
      return ". The archive has no backup yet";
    }
    return found.isEmpty() ? "" : ". Nearest possible: " + String.join(" or ", found);
  }

  private static String describe(Instant date, long index) {
    return date + " (up to entry " + index + ")";
  }

  private String nextBackup(long index) {
    return backups.stream()
        .filter(backup -> backup.last().index() > index)
        .map(
            backup ->
                ". The next backup restores " + describe(backup.date(), backup.last().index()))
        .findFirst()
        .orElse(". There is no later backup");
  }

  private Content content(ArchiveSegment segment) throws IOException {
    return openNumbers.contains(segment.number())
        ? folder.readOpen(segment.number())
        : folder.readSealed(segment);
  }

  private StorageException corrupt(ArchiveSegment segment, Content content) {
    ArchiveSegment intact = content.extent();
    long index = intact == null ? segment.after() : intact.last();
    // Entries of the corrupt record can have the same date as the last intact mark.
    Instant date = Instant.ofEpochMilli((intact == null ? segment.from() : intact.until()) - 1);
    boolean open = openNumbers.contains(segment.number());
    return StorageException.corrupt(
        (open ? folder.openFile(segment.number()) : folder.sealedFile(segment))
            + " is corrupt after entry "
            + index
            + (rangeOf(index) == null ? "" : ". Nearest possible: " + describe(date, index))
            + nextBackup(Math.max(index, segment.last() - 1)));
  }

  /**
   * Reads every file, and returns a description of each one that is corrupt, foreign or missing.
   *
   * @param progress receives the fraction of the files that have been read
   */
  public List<String> verify(DoubleConsumer progress) throws IOException {
    double files = backups.size() + segments.size();
    int done = 0;
    List<String> problems = new ArrayList<>();
    for (Backup backup : backups) {
      check(backup.file(), () -> folder.verify(backup), problems);
      progress.accept(++done / files);
    }
    ArchiveSegment previous = null;
    for (ArchiveSegment segment : segments) {
      if (!openNumbers.contains(segment.number())) {
        check(folder.sealedFile(segment), () -> requireIntact(segment), problems);
      }
      if (previous != null && isFileMissingBetween(previous, segment)) {
        problems.add(
            "%s lacks a segment's file, and so the entries %d..%d%s"
                .formatted(
                    this, previous.last() + 1, segment.after(), nextBackup(segment.after() - 1)));
      }
      previous = segment;
      progress.accept(++done / files);
    }
    if (corruptOpenFile != null) {
      problems.add(corruptOpenFile + " is corrupt: restart the archiver to repair it");
    }
    return problems;
  }

  /**
   * The archiver numbers its segments consecutively, even across a gap. Pruning deletes only those
   * that precede every remaining backup.
   */
  private boolean isFileMissingBetween(ArchiveSegment previous, ArchiveSegment next)
      throws IOException {
    return next.number() > previous.number() + 1
        && next.after() > previous.last()
        && folder.backups().stream().anyMatch(backup -> backup.last().index() < next.after());
  }

  private void requireIntact(ArchiveSegment segment) throws IOException {
    Content content = content(segment);
    if (content.corrupt()) {
      throw corrupt(segment, content);
    }
  }

  private interface FileCheck {
    void run() throws IOException;
  }

  private void check(Path file, FileCheck check, List<String> problems) throws IOException {
    try {
      check.run();
    } catch (IOException e) {
      if (folder.disk().exists(file)) { // otherwise the archiver has just pruned it
        problems.add(e instanceof StorageException ? e.getMessage() : file + ": " + e);
      }
    }
  }

  /** Returns the archived entries from {@code first} to {@code last}, inclusive. Skips gaps. */
  public Cursor read(long first, long last) {
    return new Cursor(first, last);
  }

  /** Reads entries in order, and holds one segment in memory. Not thread-safe. */
  public final class Cursor {
    private final Iterator<ArchiveSegment> remaining = segments.iterator();
    private final long last;
    private long next;
    private Iterator<ArchiveRecord> records = Collections.emptyIterator();

    /** The error to throw if the current segment's intact records are not enough. */
    private @Nullable StorageException corruption;

    private Cursor(long first, long last) {
      this.next = first;
      this.last = last;
    }

    /** Returns at least one entry, or null at the end. */
    public @Nullable DatedEntries next() throws IOException {
      while (next <= last) {
        if (records.hasNext()) {
          ArchiveRecord record = records.next();
          long from = Math.max(next, record.after() + 1);
          long to = Math.min(last, record.last());
          if (from <= to) {
            next = to + 1;
            return record.dated().range(from, to);
          }
        } else if (corruption != null) {
          throw corruption;
        } else if (remaining.hasNext()) {
          load(remaining.next());
        } else {
          requireIntactEnd();
          break;
        }
      }
      return null;
    }

    private void load(ArchiveSegment segment) throws IOException {
      if (Math.max(next, segment.after() + 1) <= Math.min(last, segment.last())) {
        Content content = content(segment);
        ArchiveSegment intact = content.extent();
        if (intact == null || intact.after() != segment.after()) {
          throw corrupt(segment, new Content(List.of(), null, true));
        }
        records = content.records().iterator();
        corruption = intact.last() < segment.last() ? corrupt(segment, content) : null;
      }
    }
  }

  @Override
  public String toString() {
    return folder.path().toString();
  }
}
