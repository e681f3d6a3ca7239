package io.bowline.raft.cli.offline;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.archive.Archive;
import io.bowline.raft.storage.archive.ArchiveSearch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code restore} that choose the entries to restore after a backup. */
final class RestoreTarget {
  @Option(
      names = "--until",
      paramLabel = "TIME",
      description =
          "Restore an archive as it was at this time, such as 2027-01-05T09:29:00Z. Without"
              + " --until or --before, all entries are restored.")
  @Nullable String until;

  @Option(
      names = "--before",
      paramLabel = "INDEX@TERM",
      description = "Leave out this entry and all later ones. Find it with bowline log dump.")
  @Nullable String before;

  @Option(
      names = "--log",
      paramLabel = "DIR",
      description =
          "Also restore the committed entries after the backup, from this data directory or host"
              + " directory of a stopped member.")
  @Nullable Path log;

  @Option(
      names = "--applied",
      paramLabel = "INDEX",
      description = "With --log: that member's last applied index, which proves it committed.")
  long applied;

  /** Throws {@link IllegalArgumentException} if an option is malformed or does not apply. */
  void validate(boolean isArchive) {
    require(until == null || before == null, "give either --until or --before");
    require(until == null || isArchive, "--until needs the directory of an archive");
    require(log == null || !isArchive, "--log needs a backup file, not a directory");
    require(before == null || isArchive || log != null, "--before needs an archive or --log");
    require(applied == 0 || log != null, "--applied needs --log");
    before();
    until();
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  @Nullable EntryId before() {
    return before == null ? null : RecoverCommand.parseEntry("--before", before);
  }

  private @Nullable Instant until() {
    try {
      return until == null ? null : OffsetDateTime.parse(until).toInstant();
    } catch (DateTimeParseException e) {
      boolean lacksZone = e.getParsedString().matches("[\\d-]{10}T[\\d:.]{5,}");
      String example = lacksZone ? until : "2027-01-05T09:29:00";
      throw new IllegalArgumentException(
          "--until '%s' is %s: write %sZ for UTC, or give an offset, as in %3$s+01:00"
              .formatted(until, lacksZone ? "ambiguous without a time zone" : "invalid", example),
          e);
    }
  }

  /**
   * Returns the folders of one group, oldest first. A path that names a folder needs no group, so
   * that it can be restored under another group ID.
   *
   * @param group may be null if the archive holds only one group
   */
  static List<Archive> folders(Path archive, @Nullable String group) throws IOException {
    List<Archive> all = Archive.find(FileDisk.forReading(), archive);
    List<String> groups = all.stream().map(folder -> folder.group().value()).distinct().toList();
    boolean isFolder = all.get(0).folder().equals(archive.toAbsolutePath().normalize());
    if (isFolder || (group == null && groups.size() == 1)) {
      return all;
    }
    if (group == null || !groups.contains(group)) {
      throw new StorageException(
          "%s holds the groups %s: give one of them as --group, or give a folder, such as %s"
              .formatted(archive, groups, all.get(all.size() - 1).folder()));
    }
    return all.stream().filter(folder -> folder.group().value().equals(group)).toList();
  }

  /** Chooses the entry and the backup, or throws an error that names the nearest targets. */
  Archive.Target locate(List<Archive> folders) throws IOException {
    Instant time = until();
    EntryId entry = before();
    if (time != null) {
      return ArchiveSearch.locate(folders, time);
    }
    if (entry != null) {
      return ArchiveSearch.locateBefore(folders, entry);
    }
    return folders.get(folders.size() - 1).locateLast();
  }
}
