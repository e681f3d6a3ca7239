package io.bowline.raft.storage.directory.disaster.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.common.DirectoryFiles;
import io.bowline.raft.storage.common.EmptyDirectoryCheck;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.storage.directory.disaster.SealedText;
import io.bowline.raft.storage.directory.disaster.SealedText.Fields;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The folder `disaster+CODE`, in which one plan keeps a log directory's old files and its own
/// progress. It lies inside that directory, which may be a mount point.
///
/// A subfolder gets its final name when its content is complete and durable: `moving` becomes
/// `old`, and `work/log` becomes `new`. Those names are the only record of the progress, and every
/// step can be repeated.
///
/// @param code the checksum of the plan
record ApplyFolder(Disk disk, Path directory, String code) {
  /// No group ID contains a plus sign, so the name is also free among a host's databases.
  static final String PREFIX = "disaster+";

  private static final String IDENTITY = "identity";
  private static final String RECORD = "record";
  private static final int MAX_RECORD_BYTES = 64 << 20;

  /// The library's files besides the identity. An application's files stay where they are. The
  /// journal of a rebuild goes first, because a node reads it even before the identity.
  private static final List<String> OLD_FILES =
      Stream.of(
              List.of(DirectoryFiles.SET_ASIDE, "identity.bootstrap"),
              DirectoryFiles.METADATA,
              DirectoryFiles.SUBDIRECTORIES,
              List.of(DirectoryFiles.DESTROYED))
          .flatMap(List::stream)
          .toList();

  /// What a later report must know about the plan.
  ///
  /// @param earlierPlans the codes of the plans that were begun here before this one
  /// @param movedGroups the groups whose old logs the new directory lacks
  record Summary(
      Directory owner,
      List<String> earlierPlans,
      Set<GroupId> movedGroups,
      List<Replacement> replacements) {}

  /// Returns the folders that hold all old files of some plan.
  static List<ApplyFolder> findAll(Disk disk, Path directory) throws IOException {
    List<ApplyFolder> found = new ArrayList<>();
    for (String name : disk.list(directory)) {
      if (name.startsWith(PREFIX)) {
        ApplyFolder folder = new ApplyFolder(disk, directory, name.substring(PREFIX.length()));
        if (folder.hasOldFiles()) {
          found.add(folder);
        }
      }
    }
    return found;
  }

  Path path() {
    return directory.resolve(PREFIX + code);
  }

  Path oldFiles() {
    return path().resolve("old");
  }

  private Path movingFiles() {
    return path().resolve("moving");
  }

  private Path newFiles() {
    return path().resolve("new");
  }

  Path work() {
    return path().resolve("work");
  }

  /// Returns where the new directory is built.
  Path workingLog() {
    return work().resolve("log");
  }

  boolean hasOldFiles() throws IOException {
    return disk.exists(oldFiles());
  }

  boolean isBuilt() throws IOException {
    return disk.exists(newFiles());
  }

  /// Returns whether every file of the new directory has been moved into place.
  boolean isInstalled() throws IOException {
    return isBuilt() && EmptyDirectoryCheck.findData(disk, newFiles()).isEmpty();
  }

  /// Returns the size of the library's files in a log directory.
  static long bytesOfLog(Disk disk, Path directory) throws IOException {
    return FileTrees.bytes(disk, directory.resolve("log"))
        + FileTrees.bytes(disk, directory.resolve("snapshots"));
  }

  /// Writes the summary, and copies the identity file, because the fence will replace it.
  void prepare(Summary summary, String plan) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add(ReportFormat.format(summary.owner()));
    lines.add(SealedText.line(summary.earlierPlans(), new TreeSet<>(summary.movedGroups())));
    summary.replacements().forEach(one -> lines.add(ReportFormat.format(one)));
    disk.createDirectories(movingFiles());
    WholeFile.write(disk, path().resolve(RECORD), SealedText.seal(RECORD, lines).getBytes(UTF_8));
    WholeFile.write(disk, path().resolve("plan"), plan.getBytes(UTF_8));
    disk.syncDirectory(path());
    WholeFile.deleteIfThere(disk, movingFiles().resolve(IDENTITY));
    FileTrees.copy(disk, directory.resolve(IDENTITY), movingFiles().resolve(IDENTITY));
  }

  Summary readSummary() throws IOException {
    Path file = path().resolve(RECORD);
    List<String> lines;
    try {
      byte[] bytes = disk.exists(file) ? WholeFile.read(disk, file, MAX_RECORD_BYTES) : new byte[0];
      lines = SealedText.open(RECORD, file.toString(), new String(bytes, UTF_8));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "%s is missing, corrupt or from another release. To give up the old files in it, move %s away"
              .formatted(file, path()),
          e);
    }
    Fields second = new Fields(lines.get(1));
    return new Summary(
        ReportFormat.parseDirectory(lines.get(0)),
        second.list(text -> text),
        Set.copyOf(second.list(GroupId::of)),
        lines.stream().skip(2).map(ReportFormat::parseReplacement).toList());
  }

  /// Moves the old files into this folder. The directory must be fenced.
  void moveOldFiles() throws IOException {
    // An interrupted call may have left the fence unsynced.
    disk.syncDirectory(directory);
    move(OLD_FILES, directory, movingFiles());
    WholeFile.publish(disk, movingFiles(), oldFiles());
  }

  /// Deletes what an interrupted build has left, and creates an empty [#workingLog].
  void beginBuild() throws IOException {
    disk.syncDirectory(path());
    FileTrees.delete(disk, work());
    disk.createDirectories(workingLog());
  }

  void endBuild() throws IOException {
    WholeFile.publish(disk, workingLog(), newFiles());
  }

  /// Moves the new files into the directory, and then lifts the fence.
  void install() throws IOException {
    FileTrees.delete(disk, work());
    List<String> names = new ArrayList<>(disk.list(newFiles()));
    boolean hasIdentity = names.remove(IDENTITY);
    move(names, newFiles(), directory);
    if (hasIdentity) {
      move(List.of(IDENTITY), newFiles(), directory);
    } else {
      disk.delete(directory.resolve(IDENTITY));
      disk.syncDirectory(directory);
    }
  }

  private void move(List<String> names, Path from, Path to) throws IOException {
    for (String name : names) {
      if (disk.exists(from.resolve(name))) {
        disk.rename(from.resolve(name), to.resolve(name));
      }
    }
    disk.syncDirectory(to);
    disk.syncDirectory(from);
  }
}
