package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.common.RebuildJournal.Phase;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Shows offline commands the files that an unfinished rebuild from peers has set aside
/// (identity.md rule 22). They may hold more than the new replicas. Calls block on disk I/O.
final class UnfinishedRebuild {
  private UnfinishedRebuild() {}

  /// Refuses a directory that a rebuild is still emptying or filling, and old files that are still
  /// arriving. Either is incomplete, and the next start would undo any change.
  static void requireComplete(Disk disk, Path directory) throws IOException {
    RebuildJournal own = new RebuildJournal(disk, directory);
    if (own.phase() == Phase.MOVING) {
      throw stillMoving(directory);
    }
    if (own.phase() == Phase.CREATING) {
      throw noDataYet(directory, paths(disk, own));
    }
    Path parent = directory.getParent();
    Path owner = parent == null ? null : parent.getParent();
    if (owner != null && owner.resolve("set-aside").equals(parent)) {
      if (new RebuildJournal(disk, owner).phase() == Phase.MOVING) {
        throw stillMoving(owner);
      }
    }
  }

  /// Like [#requireComplete], for commands that only read. An operator must not conclude from an
  /// empty new replica that the directory can be deleted.
  static void requireInspectable(Disk disk, Path directory, boolean isEmpty)
      throws StorageException {
    try {
      requireComplete(disk, directory);
      if (isEmpty && !paths(disk, directory).isEmpty()) {
        throw noDataYet(directory, paths(disk, directory));
      }
    } catch (DirectoryRefusedException e) {
      throw new StorageException(String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be read", e);
    }
  }

  private static DirectoryRefusedException noDataYet(Path directory, List<Path> oldFiles) {
    return new DirectoryRefusedException(
        Reason.REBUILDING,
        directory
            + " is being rebuilt from peers and has no data yet. Start its node to continue, or"
            + " use a copy of its old files in "
            + oldFiles);
  }

  private static DirectoryRefusedException stillMoving(Path directory) {
    return new DirectoryRefusedException(
        Reason.REBUILDING,
        "a rebuild from peers was interrupted while it moved the files of "
            + directory
            + " to set-aside. Start the node once, which completes the move without any peer");
  }

  /// Returns the directories with the old files of a data directory.
  static List<Path> paths(Disk disk, Path directory) throws IOException {
    return paths(disk, new RebuildJournal(disk, directory));
  }

  private static List<Path> paths(Disk disk, RebuildJournal journal) throws IOException {
    List<String> names = journal.phase() == Phase.DONE ? List.of() : disk.list(journal.root());
    return names.stream()
        .filter(name -> name.matches("[0-9]+") && !names.contains(name + ".done"))
        .map(journal.root()::resolve)
        .toList();
  }
}
