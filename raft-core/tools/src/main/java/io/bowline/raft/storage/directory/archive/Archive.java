package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.directory.archive.ArchiveFolder.Content;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads the archive of one group and bootstrap ID, as it was when it was found. It takes no lock
/// and changes no file, so the archiver may be running.
///
/// The state after an entry can be restored if a backup ends at or before that entry, and every
/// entry in between is archived. Each refusal names the nearest targets that can be restored.
public final class Archive {
  private static final Pattern FOLDER_NAME =
      Pattern.compile("(?!\\.{2,3}[0-9a-f]{32}$)([\\w.-]{1,63})\\.([0-9a-f]{32})");

  /// An idle group's last record can precede a backup by a minute.
  private static final Duration MAX_RECORD_LAG = Duration.ofMinutes(2);

  /// Entries and times that can all be restored. Both ends are included.
  public record Range(long firstIndex, Instant from, long lastIndex, Instant until) {
    boolean contains(long index) {
      return firstIndex <= index && index <= lastIndex;
    }
  }

  /// The recipe for the state after the entry `last`: a verified backup, and then [#entries].
  ///
  /// @param date the date of that entry
  /// @param estimated whether that date, or the choice of the entry, relies on an estimate
  public record Target(
      Archive archive, ArchivedBackup backup, EntryId last, Instant date, boolean estimated) {
    /// Returns the consecutive entries after the backup, up to [#last].
    public Cursor entries() {
      return archive.read(backup.last().index() + 1, last.index());
    }

    /// Returns the last index of a newer backup that was not chosen because it is lost or corrupt.
    public Optional<Long> skippedBackup() {
      return Stream.concat(
              archive.missingBackups(), archive.backups.stream().map(other -> other.last().index()))
          .filter(index -> backup.last().index() < index && index <= last.index())
          .max(Comparator.naturalOrder());
    }
  }

  private final ArchiveFolder folder;
  private final GroupId group;
  private final @Nullable FolderManifest manifest;
  private final List<ArchivedBackup> backups;
  private final List<Long> openNumbers;
  private final List<ArchiveSegment> segments;
  private final List<Range> ranges = new ArrayList<>();

  /// An open segment whose later entries are unreadable, or null if there is none.
  private @Nullable Path corruptOpenFile;

  /// Explains that the folder holds two archives, or is null if it holds one.
  private final @Nullable String mergeProblem;

  Archive(ArchiveFolder folder, GroupId group) throws IOException {
    this.folder = folder;
    this.group = group;
    // The manifest is written after the files that it describes, so it must be read before them.
    manifest = FolderManifest.read(folder.disk(), folder.path());
    backups = folder.backups();
    // List the open segments first, so that one that is being sealed is not missed.
    TreeMap<Long, ArchiveSegment> byNumber = new TreeMap<>();
    openNumbers = new ArrayList<>(folder.openSegments());
    List<ArchiveSegment> all = new ArrayList<>(folder.sealedSegments());
    all.forEach(segment -> byNumber.put(segment.number(), segment));
    if (openNumbers.contains(1L) && byNumber.containsKey(1L)) {
      Optional.ofNullable(folder.readOpen(1).extent()).ifPresent(all::add);
    }
    openNumbers.removeIf(byNumber::containsKey);
    for (long number : openNumbers) {
      Content content = folder.readOpen(number);
      if (content.extent() != null) {
        byNumber.put(number, content.extent());
        all.add(content.extent());
      }
      if (content.corrupt()) {
        corruptOpenFile = folder.openFile(number);
      }
    }
    segments = List.copyOf(byNumber.values());
    mergeProblem = describeMerge(all);
    for (ArchivedBackup backup : backups) {
      if (rangeOf(backup.last().index()) == null) {
        ranges.add(rangeFrom(backup));
      }
    }
  }

  /// Detects a new folder that was copied over an old one of the same name, whose segments would
  /// hide or continue each other. A folder has only one segment 1, and no other begins before it.
  private @Nullable String describeMerge(List<ArchiveSegment> all) {
    ArchiveSegment first =
        all.stream()
            .filter(segment -> segment.number() == 1)
            .max(Comparator.comparingLong(ArchiveSegment::from))
            .orElse(null);
    if (first == null
        || all.stream()
            .noneMatch(
                s -> s.number() == 1 ? s.from() != first.from() : s.after() < first.after())) {
      return null;
    }
    return "%s holds the files of two archives: move those from before %s to a folder of the same name in another directory"
        .formatted(this, Instant.ofEpochMilli(first.from()));
  }

  private Range rangeFrom(ArchivedBackup backup) {
    long last = backup.last().index();
    Instant from = backup.date();
    Instant until = from;
    long earliest = Long.MAX_VALUE;
    for (ArchiveSegment segment : segments) {
      if (segment.after() <= last && last <= segment.last()) {
        last = segment.last();
        until = Instant.ofEpochMilli(segment.until());
        boolean followsBackup = segment.after() >= backup.last().index();
        earliest = Math.min(earliest, followsBackup ? segment.from() : segment.until());
      }
    }
    if (from.isAfter(until.plus(MAX_RECORD_LAG))) {
      // The backup was dated by a clock that has been set back since, so the records count.
      from = Instant.ofEpochMilli(earliest);
    }
    return new Range(backup.last().index(), from, last, until.isAfter(from) ? until : from);
  }

  @Nullable Range rangeOf(long index) {
    return ranges.stream().filter(range -> range.contains(index)).findFirst().orElse(null);
  }

  /// Returns whether the path is an archiver's directory, or one of the folders in it.
  public static boolean isArchive(Disk disk, Path directory) throws IOException {
    return !folderPaths(disk, directory).isEmpty();
  }

  /// Finds the archives in an archiver's directory, or opens one folder. Sorts them by group, and
  /// then by the date at which they end.
  ///
  /// @throws StorageException if there is none
  public static List<Archive> find(Disk disk, Path directory) throws IOException {
    List<Archive> found = new ArrayList<>();
    for (GroupId group : requireGroups(disk, directory)) {
      found.addAll(find(disk, directory, group));
    }
    return found;
  }

  /// Opens the folders of one group, if any, oldest first. Reads no file of another group.
  public static List<Archive> find(Disk disk, Path directory, GroupId group) throws IOException {
    List<Archive> found = new ArrayList<>();
    for (ArchiveFolder folder : folders(disk, directory, group)) {
      found.add(new Archive(folder, group));
    }
    found.sort(Comparator.comparing(Archive::lastDate));
    return found;
  }

  static List<ArchiveFolder> folders(Disk disk, Path directory, GroupId group) throws IOException {
    return folderPaths(disk, directory).stream()
        .filter(path -> groupOf(path).equals(group))
        .map(path ->
            new ArchiveFolder(disk, path, FoundingId.parse(matchName(path).replaceFirst("$2"))))
        .toList();
  }

  private static Matcher matchName(Path folder) {
    return FOLDER_NAME.matcher(String.valueOf(folder.getFileName()));
  }

  private static GroupId groupOf(Path folder) {
    return GroupId.of(matchName(folder).replaceFirst("$1"));
  }

  /// Returns the groups that have a folder, in order. Reads no file.
  public static List<GroupId> groups(Disk disk, Path directory) throws IOException {
    return folderPaths(disk, directory).stream().map(Archive::groupOf).distinct().sorted().toList();
  }

  /// Like [#groups], but throws a [StorageException] if there is none.
  public static List<GroupId> requireGroups(Disk disk, Path directory) throws IOException {
    List<GroupId> found = groups(disk, directory);
    if (found.isEmpty()) {
      throw new StorageException(
          directory
              + " is not an archive: give the directory of 'bowline admin archive', or one of its "
              + "folders, which are named GROUP.BOOTSTRAP_ID");
    }
    return found;
  }

  /// Returns the folders in a directory, or the path itself if it is a folder.
  public static List<Path> folderPaths(Disk disk, Path directory) throws IOException {
    Path absolute = directory.toAbsolutePath().normalize();
    if (matchName(absolute).matches()) {
      return disk.exists(absolute) ? List.of(absolute) : List.of();
    }
    // A FileDisk lists no symbolic link, but an archive may be one. "." follows it.
    List<String> names = disk.list(disk instanceof FileDisk ? directory.resolve(".") : directory);
    return names.stream()
        .filter(FOLDER_NAME.asMatchPredicate())
        // A copy made on macOS can have a metadata file "._NAME" next to each folder.
        .filter(name -> !name.startsWith("._") || !names.contains(name.substring(2)))
        .map(directory::resolve)
        .toList();
  }

  /// Returns the date at which this folder began. Without a manifest, pruning advances it.
  public Instant firstDate() {
    long oldest = segments.isEmpty() ? 0 : segments.getFirst().from();
    return Instant.ofEpochMilli(manifest == null ? oldest : manifest.created());
  }

  /// Returns the date of the last record.
  public Instant lastDate() {
    return segments.isEmpty() ? firstDate() : Instant.ofEpochMilli(segments.getLast().until());
  }

  @Nullable FolderManifest manifest() {
    return manifest;
  }

  /// Returns the cluster ID, or null for a folder without a manifest, such as one of preview 6.
  public @Nullable String cluster() {
    return manifest == null ? null : manifest.cluster();
  }

  boolean mayShareClusterWith(Archive other) {
    return manifest == null
        || other.cluster() == null
        || manifest.cluster().equals(other.cluster());
  }

  /// Returns this cluster's next folder among the group's, which are oldest first, or null.
  public @Nullable Archive successorIn(List<Archive> folders) {
    return folders.stream()
        .skip(folders.indexOf(this) + 1L)
        .filter(this::mayShareClusterWith)
        .findFirst()
        .orElse(null);
  }

  public boolean isDestroyed() {
    return manifest != null && manifest.state() == FolderManifest.State.DESTROYED;
  }

  /// Returns whether the archiver has found that the group no longer has this history.
  public boolean hasDiverged() {
    return manifest != null && manifest.state() == FolderManifest.State.DIVERGED;
  }

  /// Returns the last index of each recent backup that is pruned or lost, in ascending order.
  Stream<Long> missingBackups() {
    return manifest == null
        ? Stream.empty()
        : manifest.backups().stream()
            .filter(index -> backups.stream().noneMatch(backup -> backup.last().index() == index));
  }

  /// Returns whether the manifest names a later segment than the folder has.
  public boolean hasLostItsEnd() {
    long last = segments.isEmpty() ? 0 : segments.getLast().number();
    return manifest != null && last < manifest.lastSegment();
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

  ArchiveFolder files() {
    return folder;
  }

  List<ArchiveSegment> segments() {
    return segments;
  }

  boolean isOpen(ArchiveSegment segment) {
    return openNumbers.contains(segment.number());
  }

  @Nullable Path corruptOpenFile() {
    return corruptOpenFile;
  }

  @Nullable String mergeProblem() {
    return mergeProblem;
  }

  /// Returns the backups, oldest first.
  public List<ArchivedBackup> backups() {
    return backups;
  }

  /// Returns the ranges that can be restored, oldest first. A gap lies between any two.
  public List<Range> ranges() {
    return List.copyOf(ranges);
  }

  /// Returns the term of the first backup, or 0 if there was none.
  long firstTerm() {
    long oldest = backups.isEmpty() ? 0 : backups.getFirst().last().term();
    return manifest == null || manifest.firstTerm() == 0 ? oldest : manifest.firstTerm();
  }

  /// Returns the highest term of the backups and of the last intact entries.
  public long highestTerm() throws IOException {
    EntryStamp last = lastEntry();
    return highestTerm(backups, last == null ? 0 : last.id().term());
  }

  private static long highestTerm(List<ArchivedBackup> backups, long atLeast) {
    return backups.stream().mapToLong(backup -> backup.last().term()).reduce(atLeast, Math::max);
  }

  /// Like [#highestTerm()], over all folders of this group that lie next to this one.
  public long highestTermOfAnyHistory() throws IOException {
    Path parent = Objects.requireNonNull(folder().toAbsolutePath().getParent());
    long term = highestTerm();
    for (ArchiveFolder other : folders(folder.disk(), parent, group)) {
      try {
        if (!other.bootstrapId().equals(bootstrapId())) {
          term = Math.max(term, new Archive(other, group).highestTerm());
        }
      } catch (IOException _) {
        // Damage elsewhere must not prevent a restore, whose margin covers a few later elections.
        term = highestTerm(other.backups(), term);
      }
    }
    return term;
  }

  /// Returns the last intact entry, or null if there is none.
  @Nullable EntryStamp lastEntry() throws IOException {
    EntryStamp last = null;
    for (int i = segments.size() - 1; i >= 0 && last == null; i--) {
      if (segments.get(i).last() > segments.get(i).after()) {
        for (ArchiveRecord record : content(segments.get(i)).records()) {
          EntryBatch entries = record.dated().entries();
          last = entries.isEmpty() ? last : EntryStamp.ofLast(entries);
        }
      }
    }
    return last;
  }

  /// Returns the size of the segments that hold the entries from `first` to `last`.
  public long segmentBytes(long first, long last) {
    return segments.stream()
        .filter(segment -> Math.max(first, segment.after() + 1) <= Math.min(last, segment.last()))
        .mapToLong(ArchiveSegment::bytes)
        .sum();
  }

  /// Chooses the last archived entry. Refuses if the result would lack later entries.
  public Target locateLast() throws IOException {
    requireIntactEnd();
    if (hasLostItsEnd()) {
      throw StorageException.corrupt(
          this
              + " has lost its last segment"
              + nearest(List.of(this), Long.MAX_VALUE, Range::firstIndex, Range::lastIndex));
    }
    return locate(lastIndex());
  }

  /// Returns the highest index that any file names, even a corrupt one or one after a gap.
  public long lastIndex() {
    long lastBackup = backups.isEmpty() ? 0 : backups.getLast().last().index();
    return segments.stream().mapToLong(ArchiveSegment::last).reduce(lastBackup, Math::max);
  }

  private void requireIntactEnd() throws StorageException {
    if (corruptOpenFile != null) {
      throw StorageException.corrupt(
          corruptOpenFile
              + " is corrupt, so the last entries may be missing"
              + nearest(List.of(this), Long.MAX_VALUE, Range::firstIndex, Range::lastIndex));
    }
  }

  /// Chooses the newest intact backup from which the state after the entry can be restored.
  public Target locate(long index) throws IOException {
    if (mergeProblem != null) {
      throw new StorageException(mergeProblem);
    }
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
      ArchivedBackup backup = backups.get(i);
      if (backup.last().index() <= index && range.contains(backup.last().index())) {
        EntryStamp end;
        try {
          end = folder.verify(backup);
        } catch (StorageException e) {
          problem = problem.isEmpty() ? String.valueOf(e.getMessage()) : problem;
          continue;
        }
        return target(backup, end, index);
      }
    }
    throw new StorageException(problem + nextBackup(index));
  }

  private Target target(ArchivedBackup backup, EntryStamp end, long index) throws IOException {
    EntryId base = backup.last();
    DatedEntries last = index == base.index() ? null : entry(index);
    if (last == null) {
      return new Target(this, backup, base, backup.date(), false);
    }
    // A search for an entry that no segment holds would fail on any damage at the archive's end.
    boolean isArchived = segmentBytes(base.index(), base.index()) > 0;
    DatedEntries overlap = isArchived ? entry(base.index()) : null;
    if (overlap != null && end.conflictsWith(overlap.entries())) {
      throw new StorageException(
          backup.file()
              + " has another history than the archived entry "
              + overlap.entries().last()
              + nextBackup(index));
    }
    return new Target(this, backup, last.entries().last(), last.dateOf(index), last.estimated());
  }

  @Nullable DatedEntries entry(long index) throws IOException {
    return read(index, index).next();
  }

  /// Describes the closest ends of ranges on both sides of a time or an index.
  static String nearest(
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

  String nextBackup(long index) {
    return backups.stream()
        .filter(backup -> backup.last().index() > index)
        .map(backup ->
            ". The next backup restores " + describe(backup.date(), backup.last().index()))
        .findFirst()
        .orElse(". There is no later backup");
  }

  Path fileOf(ArchiveSegment segment) {
    return isOpen(segment) ? folder.openFile(segment.number()) : folder.sealedFile(segment);
  }

  Content content(ArchiveSegment segment) throws IOException {
    return isOpen(segment) ? folder.readOpen(segment.number()) : folder.readSealed(segment);
  }

  StorageException corrupt(ArchiveSegment segment, Content content) {
    ArchiveSegment intact = content.extent();
    long index = intact == null ? segment.after() : intact.last();
    // Entries of the corrupt record can have the same date as the last intact record.
    Instant date = Instant.ofEpochMilli((intact == null ? segment.from() : intact.until()) - 1);
    return StorageException.corrupt(
        fileOf(segment)
            + " is corrupt after entry "
            + index
            + (rangeOf(index) == null ? "" : ". Nearest possible: " + describe(date, index))
            + nextBackup(Math.max(index, segment.last() - 1)));
  }

  /// Returns the archived entries from `first` to `last`, inclusive. Skips gaps.
  public Cursor read(long first, long last) {
    return new Cursor(first, last);
  }

  /// Like [#read(long, long)], but skips the segments that lie outside the given period.
  public Cursor read(long first, long last, Instant since, Instant until) {
    long from =
        segments.stream()
            .filter(segment -> !Instant.ofEpochMilli(segment.until()).isBefore(since))
            .mapToLong(segment -> segment.after() + 1)
            .min()
            .orElse(Long.MAX_VALUE);
    long to =
        segments.stream()
            .filter(segment -> !Instant.ofEpochMilli(segment.from()).isAfter(until))
            .mapToLong(ArchiveSegment::last)
            .max()
            .orElse(0);
    return read(Math.max(first, from), until.isBefore(lastDate()) ? Math.min(last, to) : last);
  }

  /// Reads entries in order, and holds one segment in memory. Not thread-safe.
  public final class Cursor {
    private final Iterator<ArchiveSegment> remaining = segments.iterator();
    private final long last;
    private long next;
    private Iterator<ArchiveRecord> records = Collections.emptyIterator();

    /// The error to throw if the current segment's intact records are not enough.
    private @Nullable StorageException corruption;

    private Cursor(long first, long last) {
      this.next = first;
      this.last = last;
    }

    /// Returns at least one entry, or null at the end.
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
