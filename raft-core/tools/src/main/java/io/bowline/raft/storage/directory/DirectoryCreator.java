package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.EmptyDirectoryCheck;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.group.IdentityFile;
import io.bowline.raft.storage.group.LogRecoveryHints;
import io.bowline.raft.storage.group.PeersFile;
import io.bowline.raft.storage.group.TermVoteFile;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Creates a group's data directory from existing data, for a restore, import or migration.
///
/// The identity file is written first, with a fence that prevents any node from starting. The fence
/// is removed after everything else is durable. A node therefore never starts on a partial
/// directory, and a command that is repeated after a crash recognizes its own leftovers by the
/// fence.
final class DirectoryCreator {
  /// Fills the new directory. An implementation must call [#begin], write the log and snapshots,
  /// and then call [#finish].
  interface ContentWriter<T> {
    T write() throws IOException;
  }

  private static final String FENCE_SUFFIX = " was begun and has not ended: run it again";

  private final Disk disk;
  private final Path directory;
  private final String command;
  private final List<Path> subdirectories;

  /// The reason that blocks startup while the directory is incomplete. It is stored in the identity
  /// file and compared by later releases, so the text must not change.
  private final String fence;

  DirectoryCreator(Disk disk, Path directory, String command) {
    this.disk = disk;
    this.directory = directory;
    this.command = command;
    this.subdirectories =
        List.of(
            directory.resolve(GroupStorageProvider.LOG),
            directory.resolve(SnapshotFiles.DIRECTORY));
    this.fence = (command.equals("import") ? "an " : "a ") + command + FENCE_SUFFIX;
  }

  /// Returns whether an interrupted restore, import or migration wrote this identity.
  static boolean isIncomplete(Identity identity) {
    String fence = identity.fence();
    return fence != null && fence.endsWith(FENCE_SUFFIX);
  }

  /// Runs the writer under the directory lock, and removes its files if it fails.
  <T> T create(ContentWriter<T> writer) throws IOException {
    // Check before locking too, so that a refused directory does not get a lock file.
    requireEmpty();
    disk.createDirectories(directory);
    try (var _ = disk.lock(directory.resolve(DirectoryLock.LOCK), command)) {
      requireEmpty();
      try {
        clear();
        return writer.write();
      } catch (IOException | RuntimeException e) {
        try {
          clear();
        } catch (IOException cleanupFailure) {
          // A failed cleanup is safe: the directory is either complete or marked as unusable.
          e.addSuppressed(cleanupFailure);
        }
        throw e;
      }
    }
  }

  void begin(Identity identity) throws IOException {
    OfflineDirectory.replaceIdentity(disk, directory, identity.fencedBecause(fence));
  }

  void finish(Identity identity, long term, LogRecoveryHints hints) throws IOException {
    TermVoteFile.create(disk, directory, identity, new Ballot(term, null), hints);
    WholeFile.write(
        disk,
        directory.resolve(PeersFile.NAME),
        PeersFile.encode(identity.incarnation(), Map.of()));
    disk.syncDirectory(directory);
    OfflineDirectory.replaceIdentity(disk, directory, identity);
  }

  /// Throws unless the target directory is empty, or holds only files left by an interrupted run of
  /// the same command.
  private void requireEmpty() throws IOException {
    OfflineDirectory.requireNoRebuild(disk, directory);
    Identity found = readIdentity();
    if (found != null && fence.equals(found.fence())) {
      return;
    }
    List<String> data = EmptyDirectoryCheck.findDataOrUnrelatedFiles(disk, directory);
    if (!data.isEmpty()) {
      throw new DirectoryRefusedException(
          DirectoryRefusedException.Reason.NOT_EMPTY,
          directory
              + " holds '"
              + data.getFirst()
              + "', so it is not empty. Check the path, or stop its node and move its data aside: "
              + command
              + " into an empty directory");
    }
  }

  /// Deletes the directory's data. The identity file is first marked as unusable, so that no node
  /// starts on half-deleted data. That file is deleted last, so that a retry after a crash still
  /// sees the fence and knows that it may delete the rest.
  private void clear() throws IOException {
    Identity found = readIdentity();
    if (found != null && !found.fenced()) {
      begin(found);
    }
    // A killed run may have renamed the marked identity into place without an fsync.
    disk.syncDirectory(directory);
    for (Path subdirectory : subdirectories) {
      for (String name : disk.list(subdirectory)) {
        disk.delete(subdirectory.resolve(name));
        disk.syncDirectory(subdirectory);
      }
    }
    for (String name :
        List.of(
            DiskReserve.NAME,
            TermVoteFile.NAME,
            TermVoteFile.COPY,
            PeersFile.NAME,
            IdentityFile.TEMP_NAME,
            IdentityFile.NAME)) {
      WholeFile.deleteIfThere(disk, directory.resolve(name));
      disk.syncDirectory(directory);
    }
  }

  private @Nullable Identity readIdentity() throws IOException {
    Path file = directory.resolve(IdentityFile.NAME);
    return disk.exists(file) ? IdentityFile.read(disk, file) : null;
  }
}
