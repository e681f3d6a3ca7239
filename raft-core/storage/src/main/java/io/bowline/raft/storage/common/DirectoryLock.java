package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// Locks a data directory against other processes. It uses two lock files, so that the directory
/// stays locked if someone deletes one of them.
public final class DirectoryLock implements Closeable {
  /// The first lock file.
  public static final String LOCK = "LOCK";

  /// The second lock file.
  public static final String OWNER = "owner";

  private final Closeable first;
  private final Closeable second;

  private DirectoryLock(Closeable first, Closeable second) {
    this.first = first;
    this.second = second;
  }

  /// Takes both locks or neither. Closing the result releases them.
  public static DirectoryLock acquire(Disk disk, Path directory, String holder) throws IOException {
    Closeable first = disk.lock(directory.resolve(LOCK), holder);
    try {
      return new DirectoryLock(first, disk.lock(directory.resolve(OWNER), holder));
    } catch (IOException | RuntimeException e) {
      first.close();
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    try (first) {
      second.close();
    }
  }

  /// Throws if the directory is in use, that is, if any process holds one of its two lock files.
  public static void requireNotHeld(Path directory) throws StorageException {
    requireFree(directory.resolve(LOCK));
    requireFree(directory.resolve(OWNER));
  }

  /// Throws if a running node holds the lock file. The test takes a shared lock, because that needs
  /// no write permission.
  private static void requireFree(Path lock) throws StorageException {
    try {
      if (FileDisk.isHeldHere(lock)) {
        throw held(lock); // opening and closing the file would release this process's lock
      }
      if (Files.isRegularFile(lock, LinkOption.NOFOLLOW_LINKS)) {
        requireUnlocked(lock);
      }
    } catch (OverlappingFileLockException _) {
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
