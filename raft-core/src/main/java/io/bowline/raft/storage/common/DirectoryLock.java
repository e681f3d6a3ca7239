package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Locks a data directory against other processes. It uses two lock files, so that the directory
 * stays locked if someone deletes one of them.
 */
public final class DirectoryLock {
  /** The lock file that every release uses. */
  public static final String LOCK = "LOCK";

  /** The second lock file, which older releases ignore. */
  public static final String OWNER = "owner";

  private DirectoryLock() {}

  /** Takes both locks or neither. Closing the result releases them. */
  public static Closeable acquire(Disk disk, Path directory, String holder) throws IOException {
    Closeable first = disk.lock(directory.resolve(LOCK), holder);
    try {
      Closeable second = disk.lock(directory.resolve(OWNER), holder);
      return () -> {
        try (first) {
          second.close();
        }
      };
    } catch (IOException | RuntimeException e) {
      first.close();
      throw e;
    }
  }
}
