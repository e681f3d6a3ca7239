package io.bowline.raft.storage.log;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Preallocates a segment by writing zeros ahead of the log (durability F4). An fsync then needs no
 * block allocation, which halves the cost of an append.
 *
 * <p>Thread-safe. Entries are written only below {@link #reached}, and zeros only above it. This
 * class never fsyncs, because the kernel reports a write-back error only once and the log writer
 * must see it (durability D-e).
 */
final class SegmentPreallocator {
  /** The initial preallocation step in bytes. Each later step doubles. */
  static final long FIRST_STEP = 64 << 10;

  /**
   * The maximum step. The next fsync also flushes the zeros, so a larger step would delay an
   * append.
   */
  private static final long LAST_STEP = 256 << 10;

  /**
   * Free space that a large write must leave, because other writers may use the disk concurrently.
   */
  private static final long SPARE_ROOM = 16 << 20;

  private static final int CHUNK = 64 << 10;
  private static final ByteBuffer ZEROS = DiskFile.memory(CHUNK).asReadOnlyBuffer();

  private final DiskFile file;
  private final long unit;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile long reached;
  private volatile boolean closed;
  private volatile long step;

  /**
   * The end of space reserved without zeros for the current large write, or 0. Owned by the log
   * writer.
   */
  private long granted;

  /** Creates a preallocator for a file that is already written up to {@code reached}. */
  SegmentPreallocator(DiskFile file, long reached, long step) {
    this.file = file;
    this.unit = file.writeUnit();
    this.reached = reached & -unit;
    this.step = step;
  }

  /** Returns the offset below which the log may write. */
  long reached() {
    return reached;
  }

  /** Returns the size of the latest preallocation step in bytes. */
  long step() {
    return step;
  }

  /** Returns whether less than half a step is preallocated after {@code position}. */
  boolean isShort(long position) {
    return reached - position < step / 2;
  }

  /** Preallocates one more step, but not beyond {@code limit}. */
  void takeStep(long limit) throws IOException {
    long next = Math.min(2 * step, LAST_STEP);
    reach(Math.min(reached + next, Math.max(limit, reached)));
    step = next;
  }

  /**
   * Reserves space for a large write up to {@code end}. If the file can be extended cheaply, only
   * checks free space; otherwise writes zeros.
   */
  void reachForLarge(long end) throws IOException {
    long room = reached < end ? file.roomToGrow() : -1;
    if (room < 0) {
      reach(end);
      return;
    }
    lock.lock(); // the background task continues above the reservation
    try {
      long lacking = wholeUnits(end) - reached;
      if (lacking > 0 && room < lacking + SPARE_ROOM) {
        throw StorageException.full(
            "No space left for " + lacking + " bytes and a reserve: " + room + " bytes are free");
      }
      granted = Math.max(reached, wholeUnits(end));
      reached = granted;
    } finally {
      lock.unlock();
    }
  }

  /** Releases the reserved space after {@code end}, which the large write left unwritten. */
  void used(long end) {
    if (granted == 0) {
      return;
    }
    lock.lock();
    try {
      if (reached == granted) {
        reached = end;
      }
      granted = 0;
    } finally {
      lock.unlock();
    }
  }

  private long wholeUnits(long end) {
    return end + unit - 1 & -unit;
  }

  /**
   * Writes zeros up to at least the given offset. A failure here affects no entry (durability D-e).
   */
  void reach(long least) throws IOException {
    long end = wholeUnits(least);
    while (reached < end && !closed) {
      lock.lock(); // per chunk, so another thread waits for one write at most
      try {
        long from = reached;
        if (from < end && !closed) {
          long length = Math.min(CHUNK - from % CHUNK, end - from);
          file.write(ZEROS.slice(0, (int) length), from);
          reached = from + length;
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /** Stops all further preallocation. */
  void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
  }
}
