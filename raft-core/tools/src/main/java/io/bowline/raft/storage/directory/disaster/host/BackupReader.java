package io.bowline.raft.storage.directory.disaster.host;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.common.ReadErrorRecorder;
import io.bowline.raft.storage.common.ReadErrors;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchiveSearch;
import io.bowline.raft.storage.directory.archive.DatedEntries;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Entries;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import io.bowline.raft.storage.snapshot.BackupFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Verifies backups and archives, and describes them as the sources of one directory.
final class BackupReader {
  /// These files may be on a read-only mount, and never use a node's custom disk.
  private final ReadErrorRecorder disk = new ReadErrorRecorder(FileDisk.forReading());

  private final Directory directory;
  private final Consumer<String> progress;
  private final Consumer<String> problems;

  BackupReader(Directory directory, Consumer<String> progress, Consumer<String> problems) {
    this.directory = directory;
    this.progress = progress;
    this.problems = problems;
  }

  Source readBackup(GroupId group, Path file) throws IOException {
    SnapshotMeta meta = verify(file);
    if (meta == null) {
      disk.requireNoError();
      return unreadable(Kind.BACKUP, group, file);
    }
    return new Source(
        Kind.BACKUP,
        directory,
        group,
        file.toString(),
        FoundingId.of(meta.founding()),
        Entries.upTo(meta.last()),
        Set.of(),
        meta.membership().membership(),
        meta.founding(),
        FileTrees.bytes(disk, file),
        null);
  }

  private @Nullable SnapshotMeta verify(Path backup) throws IOException {
    progress.accept("verifying " + backup);
    try {
      return BackupFormat.verify(disk, backup);
    } catch (IOException e) {
      problems.accept(ReadErrors.describeDamage(backup, e));
      return null;
    }
  }

  private Source unreadable(Kind kind, GroupId group, Path path) {
    return Source.blank(kind, directory, group, path.toString(), Set.of(Flag.UNREADABLE));
  }

  /// Reads an archiver's directory, or one of its folders.
  List<Source> readArchive(Path archive) throws IOException {
    List<Source> sources = new ArrayList<>();
    Map<GroupId, List<Archive>> groups = new TreeMap<>();
    for (Path path : Archive.folderPaths(disk, archive)) {
      GroupId group = Archive.groups(disk, path).getFirst();
      if (directory.group() != null && !group.equals(directory.group())) {
        continue;
      }
      try {
        Archive folder = Archive.find(disk, path).getFirst();
        if (folder.cluster() == null || directory.cluster().value().equals(folder.cluster())) {
          groups.computeIfAbsent(group, _ -> new ArrayList<>()).add(folder);
        }
      } catch (IOException e) {
        problems.accept(ReadErrors.describeDamage(path, e));
        sources.add(unreadable(Kind.ARCHIVE, group, path));
      }
    }
    for (List<Archive> folders : groups.values()) {
      for (Archive folder : withoutEarlierHistories(folders)) {
        sources.add(readFolder(folder));
      }
    }
    if (sources.stream().anyMatch(one -> one.is(Flag.UNREADABLE) || one.is(Flag.OPEN_ENDED))) {
      disk.requireNoError();
    }
    return sources;
  }

  private static List<Archive> withoutEarlierHistories(List<Archive> folders) throws IOException {
    folders.sort(Comparator.comparing(Archive::lastDate));
    try {
      return List.of(ArchiveSearch.currentHistory(folders));
    } catch (StorageException _) {
      return folders; // The plan chooses among their bootstrap IDs, or asks.
    }
  }

  /// Describes the newest intact backup, and the intact entries that continue it.
  private Source readFolder(Archive folder) throws IOException {
    if (folder.hasDiverged()) {
      problems.accept(folder + " is unusable: the group continued with another history");
      return unreadable(Kind.ARCHIVE, folder.group(), folder.folder());
    }
    for (int i = folder.backups().size() - 1; i >= 0; i--) {
      Path file = folder.backups().get(i).file();
      SnapshotMeta backup = verify(file);
      if (backup != null) {
        return readEntriesAfter(backup, file, folder);
      }
    }
    problems.accept(folder + " is unusable: it has no intact backup");
    return unreadable(Kind.ARCHIVE, folder.group(), folder.folder());
  }

  private Source readEntriesAfter(SnapshotMeta backup, Path file, Archive folder)
      throws IOException {
    Set<Flag> flags = EnumSet.noneOf(Flag.class);
    EntryId last = backup.last();
    Membership members = backup.membership().membership();
    long bytes = FileTrees.bytes(disk, file);
    try {
      Archive.Cursor cursor = folder.read(last.index() + 1, Long.MAX_VALUE);
      DatedEntries next = cursor.next();
      if (next != null && next.entries().firstIndex() == last.index() + 1) {
        folder.locate(last.index() + 1); // Throws if the entries are of another history.
      }
      for (;
          next != null && next.entries().firstIndex() == last.index() + 1;
          next = cursor.next()) {
        last = next.entries().last();
        bytes += next.entries().byteLength();
        for (MembershipAt entry : next.entries().memberships()) {
          members = entry.membership();
        }
      }
    } catch (IOException e) {
      problems.accept(ReadErrors.describeDamage(folder.folder(), e));
      flags.add(Flag.OPEN_ENDED);
    }
    if (folder.hasLostItsEnd()) {
      flags.add(Flag.OPEN_ENDED);
    }
    if (folder.isDestroyed()) {
      flags.add(Flag.DEPARTED);
    }
    return new Source(
        Kind.ARCHIVE,
        directory,
        folder.group(),
        file.toString(),
        folder.bootstrapId(),
        new Entries(List.of(last), last, folder.lastIndex(), last.term()),
        flags,
        members,
        backup.founding(),
        bytes,
        null);
  }
}
