package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.ServiceDirectory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Reads the identity of a stopped node's directory without changing anything. Thread-safe. */
final class DirectoryInspector {
  private DirectoryInspector() {}

  /**
   * Reads the directory's identity, including its bootstrap state.
   *
   * @throws StorageException if the storage is missing, unreadable or in use
   */
  static Identity identityOf(Path directory) throws StorageException {
    UnfinishedRebuild.requireInspectable(new FileDisk(), directory, false);
    Identity identity = read(directory);
    if (!identity.founding().mayHaveLog()) {
      UnfinishedRebuild.requireInspectable(new FileDisk(), directory, true);
    }
    return identity;
  }

  private static Identity read(Path directory) throws StorageException {
    Path file = directory.resolve(IdentityFile.NAME);
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      Path log = ServiceDirectory.log(directory);
      String remedy = Files.exists(log) ? "specify " + log : file + " does not exist";
      throw new StorageException(directory + " holds no storage: " + remedy);
    }
    requireNotHeld(directory);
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

  /** Throws if the directory is in use, that is, if any process holds one of its two lock files. */
  static void requireNotHeld(Path directory) throws StorageException {
    requireFree(directory.resolve(DirectoryLock.LOCK));
    requireFree(directory.resolve(DirectoryLock.OWNER));
  }

  /**
   * Throws if a running node holds the lock file. The test takes a shared lock, because that needs
   * no write permission.
   */
  private static void requireFree(Path lock) throws StorageException {
    try {
      if (FileDisk.isHeldHere(lock)) {
        throw held(lock); // opening and closing the file would release this process's lock
      }
      if (Files.isRegularFile(lock, LinkOption.NOFOLLOW_LINKS)) {
        requireUnlocked(lock);
      }
    } catch (OverlappingFileLockException e) {
      throw held(lock);
    } catch (IOException e) {
      throw StorageException.of("cannot check the lock " + lock, e);
    }
  }

  private static void requireUnlocked(Path lock) throws IOException {
    try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.READ);
        FileLock shared = channel.tryLock(0, Long.MAX_VALUE, true)) {
      if (shared == null || FileDisk.isOwnedByAnotherProcess(lock)) {
        throw held(lock);
      }
    }
  }

  private static StorageException held(Path lock) {
    return new StorageException(
        lock + " is held: stop the node first, because a running node changes its files");
  }
}
