package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.common.RebuildJournal.Phase;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.shared.offline.SalvagedLog;
import io.bowline.raft.storage.shared.offline.SalvagedReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Shows offline commands the files that an unfinished rebuild from peers has set aside (identity.md
 * rule 22). They may hold more than the new replicas. Not thread-safe; calls block on disk I/O.
 */
final class UnfinishedRebuild {
  /**
   * A group's data among the old files.
   *
   * @param last the last entry that can be recovered from them
   * @param lastSeen the highest index that they held, or {@link #UNREADABLE}
   */
  record OldFiles(Path path, EntryId last, long lastSeen) {
    static final long UNREADABLE = Long.MAX_VALUE;
  }

  private final Disk disk;
  private final boolean isHost;
  private final RebuildJournal journal;
  private final Map<GroupId, List<Incarnation>> lost = new LinkedHashMap<>();
  private final Map<Path, Map<Incarnation, SalvagedReplica>> scanned = new LinkedHashMap<>();

  UnfinishedRebuild(Disk disk, Path directory, boolean isHost) throws IOException {
    this.disk = disk;
    this.isHost = isHost;
    this.journal = new RebuildJournal(disk, directory);
    journal
        .replicas()
        .forEach(one ->
            lost.computeIfAbsent(one.group(), any -> new ArrayList<>()).add(one.incarnation()));
  }

  /**
   * Refuses a directory that a rebuild is still emptying or filling, and old files that are still
   * arriving. Either is incomplete, and the next start would undo any change.
   */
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

  /**
   * Like {@link #requireComplete}, for commands that only read. An operator must not conclude from
   * an empty new replica that the directory can be deleted.
   */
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

  /** Returns the directories with the old files of a data directory. */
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

  /** Returns the old files that may hold entries which the given new replica lacks. */
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  List<OldFiles> oldFiles(Identity current, RecoverableState state) throws IOException {
    List<Incarnation> replaced = lost.getOrDefault(current.group(), List.of());
    // The removal of an old replica follows every entry that it helped to commit. An earlier
    // recovery has already chosen between the two.
    if (!current.past().recoveries().isEmpty()
        || replaced.stream()
            .allMatch(old -> state.latestMembership(current).removedAt(old).isPresent())) {
      return List.of();
    }
    List<OldFiles> found = new ArrayList<>();
    for (Path path : paths(disk, journal)) {
      found.add(read(path, current, replaced));
    }
    return found;
  }

  private OldFiles read(Path path, Identity current, List<Incarnation> replaced) {
    try {
      RecoverableState state = null;
      if (isHost) {
        for (Incarnation old : replaced) {
          SalvagedReplica replica = scan(path, current).get(old);
          state = replica == null ? state : RecoverableState.of(disk, replica);
        }
      } else {
        try (OfflineDirectory old = OfflineDirectory.open(disk, path, "recover")) {
          state = RecoverableState.of(old);
        }
      }
      if (state != null) {
        return new OldFiles(path, state.last(), state.lastSeen());
      }
    } catch (IOException expected) {
      // These files were set aside because they are corrupt.
    }
    return new OldFiles(path, EntryId.ZERO, OldFiles.UNREADABLE);
  }

  private Map<Incarnation, SalvagedReplica> scan(Path path, Identity current) throws IOException {
    Map<Incarnation, SalvagedReplica> replicas = scanned.get(path);
    if (replicas == null) {
      replicas = new LinkedHashMap<>();
      scanned.put(path, replicas);
      for (SalvagedReplica replica :
          SalvagedLog.read(disk, path, current.cluster(), current.node(), any -> {}).replicas()) {
        replicas.put(replica.incarnation(), replica);
      }
    }
    return replicas;
  }
}
