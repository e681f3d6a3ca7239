package io.bowline.raft.cli.offline;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchiveSearch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `restore` that choose the entries to restore after a backup.
final class RestoreTarget {
  @Option(
      names = "--until",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description =
          "Restore an archive as it was at this time, such as 2027-01-05T09:29:00Z. Without"
              + " --until or --before, all entries are restored.")
  @Nullable Instant until;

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
      description =
          "With --log: that member's last applied index, which proves it committed. If the group"
              + " is lost, give the last index of its best log.")
  long applied;

  @Option(
      names = "--dry-run",
      description =
          "With an archive: check the target and the free space for DIR, and write nothing.")
  boolean isDryRun;

  /// Throws [IllegalArgumentException] if an option is malformed or does not apply.
  void validate(boolean isArchive) {
    require(until == null || before == null, "give either --until or --before");
    require(until == null || isArchive, "--until needs the directory of an archive");
    require(!isDryRun || isArchive, "--dry-run needs the directory of an archive");
    require(log == null || !isArchive, "--log needs a backup file, not a directory");
    require(before == null || isArchive || log != null, "--before needs an archive or --log");
    require(applied == 0 || log != null, "--applied needs --log");
    before();
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  @Nullable EntryId before() {
    return before == null ? null : parseEntry("--before", before);
  }

  /// Returns the folders of one group, oldest first. A path that names a folder needs no group, so
  /// that it can be restored under another group ID.
  ///
  /// @param group may be null if the archive holds only one group
  static List<Archive> folders(Path archive, @Nullable String group) throws IOException {
    FileDisk disk = FileDisk.forReading();
    List<String> groups =
        Archive.requireGroups(disk, archive).stream().map(GroupId::value).toList();
    Path first = Archive.folderPaths(disk, archive).getFirst();
    if (first.equals(archive.toAbsolutePath().normalize())
        || (group == null && groups.size() == 1)) {
      return Archive.find(disk, archive);
    }
    if (group == null || !groups.contains(group)) {
      throw new StorageException(
          "%s holds the groups %s: give one of them as --group, or give a folder, such as %s"
              .formatted(archive, groups, first));
    }
    return Archive.find(disk, archive, GroupId.of(group));
  }

  /// Chooses the entry and the backup, or throws an error that names the nearest targets.
  Archive.Target locate(List<Archive> folders) throws IOException {
    Instant time = until;
    EntryId entry = before();
    if (time != null) {
      return ArchiveSearch.locate(folders, time);
    }
    if (entry != null) {
      return ArchiveSearch.locateBefore(folders, entry);
    }
    return ArchiveSearch.currentHistory(folders).locateLast();
  }

  static EntryId parseEntry(String option, String text) {
    if (!text.matches("[1-8]?\\d{1,18}@[1-8]?\\d{1,18}")) {
      throw new IllegalArgumentException(
          option
              + " '"
              + text
              + "' is invalid: copy INDEX@TERM from the halt message or from bowline log dump");
    }
    int at = text.indexOf('@');
    return new EntryId(
        Long.parseLong(text.substring(0, at)), Long.parseLong(text.substring(at + 1)));
  }
}
