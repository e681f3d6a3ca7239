package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Keeps segment files that compaction has freed, for reuse. Their disk blocks are already
/// allocated, so fsync is cheaper than in a new file, and the file system need not free them.
/// Recovery ignores the old content of a reused file, because each use tags its data with a new
/// random value, the epoch (durability.md rule F2). Startup deletes leftover files. Thread-safe.
final class RecycledSegmentPool {
  /// The maximum number of files kept for reuse. One compaction frees about this many with default
  /// settings.
  private static final int MAX_FILES = 4;

  private static final GuardedLogger LOG = GuardedLogger.of(RecycledSegmentPool.class);

  private final Disk disk;
  private final Path directory;
  private final FailureLatch failureLatch;

  private final ArrayDeque<Path> files = new ArrayDeque<>(); // guarded by itself

  RecycledSegmentPool(Disk disk, Path directory, FailureLatch failureLatch) {
    this.disk = disk;
    this.directory = directory;
    this.failureLatch = failureLatch;
  }

  /// Removes a segment file from the log, by renaming it for reuse or deleting it if the pool is
  /// full. The directory is fsynced before the file can be reused. May be retried after a failure,
  /// unless the fsync failed. Must not be called concurrently.
  void retire(Segment segment) throws IOException {
    if (failureLatch.isSet()) {
      throw new StorageException(
          "the compacted log file "
              + segment.path()
              + " is kept until a restart, because the log failed with an earlier I/O error");
    }
    Path spare =
        directory.resolve(
            NextSegmentPreparer.name(segment.header().number(), NextSegmentPreparer.READY));
    boolean isWanted = hasCapacity() && !segment.isCorrupt(); // do not reuse bad disk blocks
    if (disk.exists(segment.path())) {
      if (isWanted) {
        disk.rename(segment.path(), spare);
      } else {
        disk.delete(segment.path());
      }
    }
    try {
      disk.syncDirectory(directory);
    } catch (IOException e) {
      throw StorageException.isRetryable(e) ? e : failureLatch.record(e);
    }
    if (disk.exists(spare)) {
      synchronized (files) {
        files.add(spare);
      }
    }
  }

  private boolean hasCapacity() {
    synchronized (files) {
      return files.size() < MAX_FILES;
    }
  }

  /// Removes and returns a pooled file, or returns null if the pool is empty.
  @Nullable Path take() {
    synchronized (files) {
      return files.poll();
    }
  }

  /// Deletes the pooled files to free disk space.
  void deleteAll() {
    try {
      for (Path next = take(); next != null; next = take()) {
        WholeFile.deleteIfThere(disk, next);
      }
    } catch (IOException e) {
      LOG.warn(
          e,
          "cannot delete an unused log file; it will be deleted at the next start",
          "directory",
          directory);
    }
  }

  Path directory() {
    return directory;
  }
}
