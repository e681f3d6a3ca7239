package io.bowline.raft.storage.directory.rebuild;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.common.RebuildJournal.Phase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Shows offline commands the files that an unfinished rebuild from peers has set aside
/// (identity.md rule 22). They may hold more than the new replicas. Calls block on disk I/O.
public final class UnfinishedRebuild {
  private UnfinishedRebuild() {}

  /// Returns the reason to refuse a directory that a rebuild is still emptying or filling, or old
  /// files that are still arriving, and otherwise null. Either is incomplete, and the next start
  /// would undo any change.
  public static @Nullable String whyIncomplete(Disk disk, Path directory) throws IOException {
    RebuildJournal own = new RebuildJournal(disk, directory);
    if (own.phase() == Phase.MOVING) {
      return stillMoving(directory);
    }
    if (own.phase() == Phase.CREATING) {
      return noDataYet(directory, paths(disk, own));
    }
    Path parent = directory.getParent();
    Path owner = parent == null ? null : parent.getParent();
    if (owner != null && owner.resolve("set-aside").equals(parent)) {
      if (new RebuildJournal(disk, owner).phase() == Phase.MOVING) {
        return stillMoving(owner);
      }
    }
    return null;
  }

  /// Refuses an incomplete directory for a command that only reads. An operator must not conclude
  /// from an empty new replica that the directory can be deleted.
  public static void requireInspectable(Disk disk, Path directory, boolean isEmpty)
      throws StorageException {
    String reason;
    try {
      reason = whyIncomplete(disk, directory);
      if (reason == null && isEmpty && !paths(disk, directory).isEmpty()) {
        reason = noDataYet(directory, paths(disk, directory));
      }
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be read", e);
    }
    if (reason != null) {
      throw new StorageException(reason);
    }
  }

  private static String noDataYet(Path directory, List<Path> oldFiles) {
    return directory
        + " is being rebuilt from peers and has no data yet. Start its node to continue, or"
        + " use a copy of its old files in "
        + oldFiles;
  }

  private static String stillMoving(Path directory) {
    return "a rebuild from peers was interrupted while it moved the files of "
        + directory
        + " to set-aside. Start the node once, which completes the move without any peer";
  }

  /// Returns the directories with the old files of a data directory.
  public static List<Path> paths(Disk disk, Path directory) throws IOException {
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
