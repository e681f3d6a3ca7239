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
 * Log files that are open to be read: those that were read last, few of them however long the log
 * is. Nobody meets a file that was closed meanwhile: it is closed when its last reader has left.
 * What a reader's thread may do to a channel (an interrupt closes it) never harms the log writer,
 * who has a channel of its own. Safe from any thread.
 */
final class SegmentFileCache {
  /** So many, and one for each thread beyond it that reads at the same time. */
  static final int MOST = 16;

  /** Each attempt but the last costs the interrupting thread one interrupt. */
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
   * Fills the buffer from that position of that file on, or as far as the file goes. An interrupt
   * in the middle closes the channel: another one serves as well and goes on where the buffer is,
   * in shorter pieces, so that one fits between two interrupts.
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
          break; // the file ends here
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

  /** The file goes: a reader that has it reads to the end, and then it is closed. */
  synchronized void forget(Path path) throws IOException {
    Open gone = open.remove(path);
    if (gone != null) {
      gone.left = true;
      if (gone.readers == 0) {
        gone.file.close();
      }
    }
  }

  /** Files that are being read now are closed by their readers. */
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
