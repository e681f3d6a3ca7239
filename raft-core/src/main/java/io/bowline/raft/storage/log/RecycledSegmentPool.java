package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.Poison;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Log files that are no longer part of the log and are kept to be written again: the file system
 * has placed their blocks already, so that a force costs less there than in a new file, and it has
 * none to free. Their old blocks are of another epoch and count for nothing (durability F2). A
 * start removes what an earlier process kept. Safe from any thread.
 */
final class RecycledSegmentPool {
  /** About as many as one compaction frees by default. */
  private static final int MOST = 4;

  private static final GuardedLogger LOG = GuardedLogger.of(RecycledSegmentPool.class);

  private final Disk disk;
  private final Path directory;
  private final Poison poison;

  private final ArrayDeque<Path> files = new ArrayDeque<>(); // guarded by itself

  RecycledSegmentPool(Disk disk, Path directory, Poison poison) {
    this.disk = disk;
    this.directory = directory;
    this.poison = poison;
  }

  /**
   * Takes a file out of the log, durably: before that nobody may write into it. It may be asked
   * again for a file with which it failed, unless the fsync failed. One thread at a time.
   */
  void retire(Segment gone) throws IOException {
    if (poison.isSet()) {
      throw new StorageException(gone.path() + " is kept until a restart, because the log failed");
    }
    Path spare =
        directory.resolve(
            NextSegmentPreparer.name(gone.header().number(), NextSegmentPreparer.READY));
    boolean isWanted = isShort();
    if (disk.exists(gone.path())) {
      if (isWanted) {
        disk.rename(gone.path(), spare);
      } else {
        disk.delete(gone.path());
      }
    }
    try {
      disk.syncDirectory(directory);
    } catch (IOException e) {
      throw StorageException.isRetryable(e) ? e : poison.by(e);
    }
    if (disk.exists(spare)) {
      synchronized (files) {
        files.add(spare);
      }
    }
  }

  private boolean isShort() {
    synchronized (files) {
      return files.size() < MOST;
    }
  }

  /** One of them, for the caller alone; null if there is none. */
  @Nullable Path take() {
    synchronized (files) {
      return files.poll();
    }
  }

  /** Gives their room back to the disk. */
  void remove() {
    try {
      for (Path next = take(); next != null; next = take()) {
        WholeFile.deleteIfThere(disk, next);
      }
    } catch (IOException e) {
      LOG.warn(
          e,
          "a log file that is not needed cannot be removed: the next start does it",
          "directory",
          directory);
    }
  }

  Path directory() {
    return directory;
  }
}
