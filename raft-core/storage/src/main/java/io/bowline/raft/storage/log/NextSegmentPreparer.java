package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.WholeFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Prepares the log's next segment file under a temporary name, zero-filled and fsynced
/// (durability.md rule F4). The file holds no entries yet, so running out of space here loses
/// nothing and can be retried (durability.md rule D-e).
///
/// Thread-safe. A background task normally creates the file; the log writer does so itself if it
/// needs the file first.
final class NextSegmentPreparer {
  static final String LOG = ".log";
  static final String READY = ".ready";
  static final String TEMP = ".tmp";

  private final Disk disk;
  private final Path directory;
  private final RecycledSegmentPool spares;
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable PreparedSegment ready;
  private long lastUsedNumber;
  private boolean closed;

  /// A prepared, open segment file.
  record PreparedSegment(Path path, long number, DiskFile file, SegmentPreallocator preallocator) {}

  /// Creates a preparer for the segments after number `used`.
  NextSegmentPreparer(Disk disk, Path directory, RecycledSegmentPool spares, long lastUsedNumber) {
    this.disk = disk;
    this.directory = directory;
    this.spares = spares;
    this.lastUsedNumber = lastUsedNumber;
  }

  /// Returns a file name made of the 20-digit segment number and a suffix.
  static String name(long number, String suffix) {
    String digits = Long.toString(number);
    return "0".repeat(20 - digits.length()) + digits + suffix;
  }

  /// Background version of [#prepare]. The task may run late, so it does nothing if the segment is
  /// already in use or the log is closed.
  void prepareAhead(long number, long zeroBytes) throws IOException {
    lock.lock();
    try {
      if (!closed && number > lastUsedNumber) {
        prepare(number, zeroBytes);
      }
    } finally {
      lock.unlock();
    }
  }

  /// Returns the prepared file, creating it if necessary.
  PreparedSegment prepare(long number, long zeroBytes) throws IOException {
    lock.lock();
    try {
      PreparedSegment made = ready;
      if (made != null && made.number() == number) {
        return made;
      }
      if (closed) {
        throw new IOException("the storage is closed");
      }
      if (made != null) {
        ready = null;
        discard(made.path(), made.file());
      }
      Path spare = spares.take();
      made =
          spare == null
              ? createFile(directory.resolve(name(number, READY)), number, zeroBytes)
              : recycleFile(spare, number, zeroBytes);
      ready = made;
      return made;
    } finally {
      lock.unlock();
    }
  }

  private PreparedSegment createFile(Path path, long number, long zeroBytes) throws IOException {
    WholeFile.deleteIfThere(disk, path);
    DiskFile file = disk.create(path);
    boolean done = false;
    try {
      SegmentPreallocator preallocator = new SegmentPreallocator(file, 0, zeroBytes);
      preallocator.allocateTo(zeroBytes);
      file.force();
      done = true;
      return new PreparedSegment(path, number, file, preallocator);
    } finally {
      if (!done) {
        discard(path, file);
      }
    }
  }

  /// Reuses a segment file that compaction has freed. Its old header is zeroed, because recovery
  /// would otherwise accept the file's old content as part of the log.
  private PreparedSegment recycleFile(Path spare, long number, long step) throws IOException {
    DiskFile file = disk.open(spare);
    boolean done = false;
    try {
      new SegmentPreallocator(file, 0, step).allocateTo(DiskFile.MAX_UNIT);
      file.force();
      done = true;
      return new PreparedSegment(
          spare, number, file, new SegmentPreallocator(file, file.size(), step));
    } finally {
      if (!done) {
        discard(spare, file);
      }
    }
  }

  private void discard(Path path, DiskFile file) throws IOException {
    file.close();
    WholeFile.deleteIfThere(disk, path);
  }

  /// Returns whether a prepared file is available.
  boolean isReady() {
    lock.lock();
    try {
      return ready != null;
    } finally {
      lock.unlock();
    }
  }

  /// Records that the prepared file is now the active segment.
  void markUsed(long number) {
    lock.lock();
    try {
      lastUsedNumber = number;
      ready = null;
    } finally {
      lock.unlock();
    }
  }

  /// Deletes any unused prepared file.
  void close() throws IOException {
    lock.lock();
    try {
      closed = true;
      if (ready != null) {
        discard(ready.path(), ready.file());
        ready = null;
      }
    } finally {
      lock.unlock();
    }
  }
}
