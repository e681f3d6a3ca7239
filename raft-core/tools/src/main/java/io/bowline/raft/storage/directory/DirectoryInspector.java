package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.ServiceDirectory;
import io.bowline.raft.storage.directory.rebuild.UnfinishedRebuild;
import io.bowline.raft.storage.group.IdentityFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/// Reads the identity of a stopped node's directory without changing anything. Thread-safe.
public final class DirectoryInspector {
  private DirectoryInspector() {}

  /// Reads the directory's identity, including its bootstrap state.
  ///
  /// @throws StorageException if the storage is missing, unreadable or in use
  public static Identity identityOf(Path directory) throws StorageException {
    UnfinishedRebuild.requireInspectable(FileDisk.forReading(), directory, false);
    Identity identity = read(directory);
    if (!identity.founding().mayHaveLog()) {
      UnfinishedRebuild.requireInspectable(FileDisk.forReading(), directory, true);
    }
    return identity;
  }

  private static boolean exists(Path path) throws StorageException {
    try {
      return FileDisk.forReading().exists(path);
    } catch (IOException e) {
      throw StorageException.of(path + " cannot be examined", e);
    }
  }

  private static Identity read(Path directory) throws StorageException {
    Path file = directory.resolve(IdentityFile.NAME);
    if (!exists(file)) {
      Path log = ServiceDirectory.log(directory);
      String remedy = exists(log) ? "specify " + log : file + " does not exist";
      throw new StorageException(directory + " holds no storage: " + remedy);
    }
    DirectoryLock.requireNotHeld(directory);
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new StorageException(file + " is not a regular file (a link is not followed)");
    }
    try {
      long size = Files.size(file);
      if (size > IdentityFile.MAX_BYTES) {
        throw new StorageException(file + " is too large for an identity file: " + size + " bytes");
      }
      return IdentityFile.decode(file, Files.readAllBytes(file));
    } catch (IOException e) {
      throw StorageException.of(file + " cannot be read", e);
    }
  }
}
