package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/// An LRU cache of segment files open for reading, which bounds the number of file descriptors.
/// Files are reference-counted and never closed during a read. The log writer has its own channel,
/// so interrupting a reader cannot affect it. Thread-safe.
final class SegmentFileCache {
  /// The maximum number of files kept open. It is exceeded only while all cached files are being
  /// read, so that none can be closed.
  static final int MAX_OPEN_FILES = 16;

  /// The number of consecutive interrupted reads without progress after which a read fails.
  private static final int MAX_ATTEMPTS = 100;

  private static final int MIN_READ_BYTES = 4 << 10;

  private final Disk disk;
  private final Map<Path, CachedFile> open = new LinkedHashMap<>(2 * MAX_OPEN_FILES, 0.75f, true);
  private boolean closed;

  private static final class CachedFile {
    private final Path path;
    private final DiskFile file;
    private int readers;
    private boolean evicted;

    CachedFile(Path path, DiskFile file) {
      this.path = path;
      this.file = file;
    }
  }

  SegmentFileCache(Disk disk) {
    this.disk = disk;
  }

  /// Reads until the buffer is full or the file ends. If an interrupt closes the channel, reopens
  /// the file and continues with smaller reads, which are more likely to finish between interrupts.
  void read(Path path, ByteBuffer target, long position) throws IOException {
    int start = target.position();
    int end = target.limit();
    int readSize = end - start;
    int failedAttempts = 0;
    while (target.position() < end) {
      int from = target.position();
      CachedFile used = acquire(path);
      try {
        target.limit(Math.min(end, from + readSize));
        used.file.read(target, position + from - start);
        if (target.hasRemaining()) {
          break; // end of file
        }
        failedAttempts = 0;
      } catch (ClosedChannelException e) {
        failedAttempts = target.position() > from ? 0 : failedAttempts + 1;
        if (failedAttempts == MAX_ATTEMPTS) {
          throw e;
        }
        invalidate(used);
        readSize = Math.max(Math.min(readSize, MIN_READ_BYTES), readSize / 2);
      } finally {
        target.limit(end);
        release(used);
      }
    }
  }

  private synchronized CachedFile acquire(Path path) throws IOException {
    if (closed) {
      throw new StorageException(path + ": the storage is closed");
    }
    CachedFile found = open.get(path);
    if (found == null) {
      evictIdle();
      found = new CachedFile(path, disk.open(path));
      open.put(path, found);
    }
    found.readers++;
    return found;
  }

  private void evictIdle() throws IOException {
    Iterator<CachedFile> oldest = open.values().iterator();
    while (open.size() >= MAX_OPEN_FILES && oldest.hasNext()) {
      CachedFile next = oldest.next();
      if (next.readers == 0) {
        oldest.remove();
        next.file.close();
      }
    }
  }

  private synchronized void invalidate(CachedFile cached) {
    cached.evicted = true;
    open.remove(cached.path, cached);
  }

  private synchronized void release(CachedFile used) throws IOException {
    used.readers--;
    if (used.readers == 0 && used.evicted) {
      used.file.close();
    }
  }

  /// Evicts a file, and closes it once its current readers have finished.
  synchronized void evict(Path path) throws IOException {
    CachedFile cached = open.remove(path);
    if (cached != null) {
      cached.evicted = true;
      if (cached.readers == 0) {
        cached.file.close();
      }
    }
  }

  /// Closes idle files. A file in use is closed by its last reader.
  synchronized void close() throws IOException {
    closed = true;
    for (CachedFile each : open.values()) {
      each.evicted = true;
      if (each.readers == 0) {
        each.file.close();
      }
    }
    open.clear();
  }
}
