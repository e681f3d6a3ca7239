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

/**
 * An LRU cache of segment files open for reading, which bounds the number of file descriptors.
 * Files are reference-counted and never closed during a read. The log writer has its own channel,
 * so interrupting a reader cannot affect it. Thread-safe.
 */
final class SegmentFileCache {
  /** The limit is exceeded only while all cached files are being read. */
  static final int MOST = 16;

  /** The number of consecutive interrupted reads without progress after which a read fails. */
  private static final int ATTEMPTS = 100;

  private static final int LEAST_PIECE = 4 << 10;

  private final Disk disk;
  private final Map<Path, Open> open = new LinkedHashMap<>(2 * MOST, 0.75f, true);
  private boolean closed;

  private static final class Open {
    private final Path path;
    private final DiskFile file;
    private int readers;
    private boolean left;

    Open(Path path, DiskFile file) {
      this.path = path;
      this.file = file;
    }
  }

  SegmentFileCache(Disk disk) {
    this.disk = disk;
  }

  /**
   * Reads until the buffer is full or the file ends. If an interrupt closes the channel, reopens
   * the file and continues with smaller reads, which are more likely to finish between interrupts.
   */
  void read(Path path, ByteBuffer target, long position) throws IOException {
    int start = target.position();
    int end = target.limit();
    int piece = end - start;
    int inVain = 0;
    while (target.position() < end) {
      int from = target.position();
      Open used = take(path);
      try {
        target.limit(Math.min(end, from + piece));
        used.file.read(target, position + from - start);
        if (target.hasRemaining()) {
          break; // end of file
        }
        inVain = 0;
      } catch (ClosedChannelException e) {
        inVain = target.position() > from ? 0 : inVain + 1;
        if (inVain == ATTEMPTS) {
          throw e;
        }
        leave(used);
        piece = Math.max(Math.min(piece, LEAST_PIECE), piece / 2);
      } finally {
        target.limit(end);
        giveBack(used);
      }
    }
  }

  private synchronized Open take(Path path) throws IOException {
    if (closed) {
      throw new StorageException(path + ": the storage is closed");
    }
    Open found = open.get(path);
    if (found == null) {
      makePlace();
      found = new Open(path, disk.open(path));
      open.put(path, found);
    }
    found.readers++;
    return found;
  }

  private void makePlace() throws IOException {
    Iterator<Open> oldest = open.values().iterator();
    while (open.size() >= MOST && oldest.hasNext()) {
      Open next = oldest.next();
      if (next.readers == 0) {
        oldest.remove();
        next.file.close();
      }
    }
  }

  private synchronized void leave(Open gone) {
    gone.left = true;
    open.remove(gone.path, gone);
  }

  private synchronized void giveBack(Open used) throws IOException {
    used.readers--;
    if (used.readers == 0 && used.left) {
      used.file.close();
    }
  }

  /** Evicts a file, and closes it once its current readers have finished. */
  synchronized void forget(Path path) throws IOException {
    Open gone = open.remove(path);
    if (gone != null) {
      gone.left = true;
      if (gone.readers == 0) {
        gone.file.close();
      }
    }
  }

  /** Closes idle files. A file in use is closed by its last reader. */
  synchronized void close() throws IOException {
    closed = true;
    for (Open each : open.values()) {
      each.left = true;
      if (each.readers == 0) {
        each.file.close();
      }
    }
    open.clear();
  }
}
