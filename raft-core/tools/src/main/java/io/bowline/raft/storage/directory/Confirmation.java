package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.BootFile;
import io.bowline.raft.storage.common.DirectoryOwner;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;

/// Records an operator's statement that a directory is not a restored copy. A replica needs that
/// when a peer remembers a start that is older than all its records (identity.md rule 12).
public final class Confirmation {
  private static final String HOLDER = "bowline confirm";

  private Confirmation() {}

  /// Makes the replicas in a stopped node's directory accept the past starts that they cannot
  /// check. It does not lift a fence, and a later copy of the directory is still detected. Blocks
  /// until the confirmation is durable.
  ///
  /// @param disk the file system
  /// @param directory a group's own directory or a host directory
  /// @throws DirectoryRefusedException if the directory holds no storage or is in use
  /// @throws StorageException if a file cannot be read or written
  public static void confirm(Disk disk, Path directory)
      throws DirectoryRefusedException, StorageException {
    try {
      if (SharedLogInspection.isHostDirectory(disk, directory)) {
        confirmHost(disk, directory);
        return;
      }
      try (OfflineDirectory offline = OfflineDirectory.open(disk, directory, HOLDER);
          var _ = DirectoryOwner.keep(disk, directory)) {
        Identity identity = offline.identity;
        BootFile.confirm(disk, directory, identity.incarnation().high(), identity.starts());
      }
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be confirmed", e);
    }
  }

  private static void confirmHost(Disk disk, Path directory) throws IOException {
    try (var _ = OfflineDirectory.lockHost(disk, directory);
        var _ = DirectoryOwner.keep(disk, directory)) {
      SharedLogEditor.confirm(disk, directory);
    }
  }
}
