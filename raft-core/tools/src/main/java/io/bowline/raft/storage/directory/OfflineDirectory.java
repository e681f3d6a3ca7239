package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.ReadErrors;
import io.bowline.raft.storage.common.ServiceDirectory;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.directory.rebuild.UnfinishedRebuild;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.group.IdentityFile;
import io.bowline.raft.storage.group.LogRecoveryHints;
import io.bowline.raft.storage.group.PeersFile;
import io.bowline.raft.storage.group.TermVoteFile;
import io.bowline.raft.storage.group.TermVoteSlot;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.ReadOnlyLog;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The data directory of a stopped node, locked for an operator's command such as a forced
/// recovery. It opens even if the replica is barred from running or has lost its term and vote.
///
/// Such commands change the replica's ID (incarnation), which is stored in the identity, ballot and
/// peers files. These cannot be replaced together atomically. The new identity file therefore
/// carries a fence that prevents startup until everything else is durable, so a node never starts
/// on a mix of old and new files.
final class OfflineDirectory implements Closeable {
  final Disk disk;
  final Path path;
  final Identity identity;
  private final Closeable lock;

  private OfflineDirectory(Disk disk, Path path, Closeable lock) throws IOException {
    this.disk = disk;
    this.path = path;
    this.lock = lock;
    this.identity = IdentityFile.read(disk, path.resolve(IdentityFile.NAME));
  }

  /// Takes the lock for `holder`, and reads the identity.
  static OfflineDirectory open(Disk disk, Path path, String holder) throws IOException {
    requireNoRebuild(disk, path);
    if (!disk.exists(path.resolve(IdentityFile.NAME))) {
      Path log = ServiceDirectory.log(path);
      String remedy = disk.exists(log) ? log.toString() : "a node's data directory";
      throw new DirectoryRefusedException(
          Reason.NO_DIRECTORY, path + " holds no storage: specify " + remedy);
    }
    if (SharedLogInspection.isHostDirectory(disk, path)) {
      throw new DirectoryRefusedException(
          Reason.NO_DIRECTORY,
          path + " is a host directory, not the directory of one group: use HostRenewal for it");
    }
    Closeable lock = null;
    boolean opened = false;
    try {
      try {
        lock = DirectoryLock.acquire(disk, path, holder);
        TermVoteFile.requireUnlocked(disk, path);
      } catch (IOException e) {
        throw lockFailure(path, e);
      }
      OfflineDirectory directory = new OfflineDirectory(disk, path, lock);
      if (DirectoryCreator.isIncomplete(directory.identity)) {
        throw new DirectoryRefusedException(
            Reason.INCOMPLETE, path + " is incomplete: " + directory.identity.fence());
      }
      opened = true;
      return directory;
    } finally {
      if (!opened && lock != null) {
        lock.close();
      }
    }
  }

  /// Explains why a directory's lock could not be taken.
  private static IOException lockFailure(Path path, IOException cause) {
    StorageException failure = StorageException.of(path + " cannot be locked", cause);
    if (StorageException.isRetryable(cause)) {
      return failure;
    } else if (StorageException.isForbidden(cause)) {
      return new StorageException(failure.getMessage() + ". " + ReadErrors.COPY_THE_DISK, cause);
    } else if (cause instanceof FileSystemException) {
      return failure;
    }
    // A disk reports a held lock and an I/O error with the same type.
    String message = path + " is in use (" + cause.getMessage() + "): stop its node first";
    boolean namesHolder = message.contains(" held by ") || message.contains(" in use by ");
    return new DirectoryRefusedException(
        Reason.RUNNING, namesHolder ? message : message + ". " + ReadErrors.COPY_THE_DISK);
  }

  /// Returns the latest stored term and vote, or `null` if corruption may have destroyed them
  /// (durability.md rule D-d).
  @Nullable TermVoteSlot readTermVote() throws IOException {
    try {
      return TermVoteFile.readSlots(disk, path, identity).newest();
    } catch (StorageException e) {
      if (e.retryable() || NewerFormatException.caused(e)) {
        throw e;
      }
      return null;
    }
  }

  SnapshotFiles snapshots() throws IOException {
    return new SnapshotFiles(disk, path.resolve(SnapshotFiles.DIRECTORY), 0);
  }

  LogDirectory log() {
    return new LogDirectory(
        disk, path.resolve(GroupStorageProvider.LOG), StorageOptions.defaults(), Runnable::run);
  }

  /// Opens the log's intact prefix for reading.
  ReadOnlyLog readLog(RecoverableState state) throws IOException {
    LogDirectory files = log();
    files.findIntactPrefix(identity, 0, state.base());
    return files.view();
  }

  /// Writes the new identity, the term and vote, and an empty peers file. The identity stays
  /// fenced, so that no node can start, until [#end].
  void begin(Identity next, String command, Ballot ballot, long commit) throws IOException {
    syncData();
    replaceIdentity(
        disk, path, next.fencedBecause("`bowline " + command + "` did not finish: run it again"));
    TermVoteFile.create(disk, path, next, ballot, LogRecoveryHints.forIntactLog(0, commit));
    WholeFile.write(
        disk, path.resolve(PeersFile.NAME), PeersFile.encode(next.incarnation(), Map.of()));
    disk.syncDirectory(path);
  }

  /// Makes the log and the snapshots durable. A killed node may have left writes and renames only
  /// in the page cache, and the new identity and commit index count on them (durability.md rule
  /// D-h).
  private void syncData() throws IOException {
    Path log = path.resolve(GroupStorageProvider.LOG);
    for (String name : disk.list(log)) {
      if (name.endsWith(".log")) {
        try (DiskFile segment = disk.open(log.resolve(name))) {
          segment.force();
        }
      }
    }
    for (Path directory : List.of(log, path.resolve(SnapshotFiles.DIRECTORY), path)) {
      if (disk.exists(directory)) {
        disk.syncDirectory(directory);
      }
    }
  }

  /// Lets nodes start on the directory again by removing the fence that [#begin] set. All other
  /// changes must already be durable.
  void end(Identity next) throws IOException {
    replaceIdentity(disk, path, next.unfenced());
  }

  /// Atomically and durably replaces or creates the identity file.
  static void replaceIdentity(Disk disk, Path path, Identity next) throws IOException {
    Path temp = path.resolve(IdentityFile.TEMP_NAME);
    WholeFile.write(disk, temp, IdentityFile.encode(next));
    WholeFile.publish(disk, temp, path.resolve(IdentityFile.NAME));
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }

  /// Locks a host directory, and refuses any other.
  static Closeable lockHost(Disk disk, Path directory) throws IOException {
    requireNoRebuild(disk, directory);
    if (!SharedLogInspection.isHostDirectory(disk, directory)) {
      throw new DirectoryRefusedException(
          Reason.NO_DIRECTORY, directory + " is not a host directory: check the path");
    }
    return lock(disk, directory, "an offline command");
  }

  /// Locks a directory of either layout, without reading it.
  static Closeable lock(Disk disk, Path path, String holder) throws IOException {
    try {
      return DirectoryLock.acquire(disk, path, holder);
    } catch (IOException e) {
      throw lockFailure(path, e);
    }
  }

  /// Refuses a directory that an [UnfinishedRebuild] has left incomplete.
  static void requireNoRebuild(Disk disk, Path directory) throws IOException {
    String reason = UnfinishedRebuild.whyIncomplete(disk, directory);
    if (reason != null) {
      throw new DirectoryRefusedException(DirectoryRefusedException.Reason.REBUILDING, reason);
    }
  }
}
