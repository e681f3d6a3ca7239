package io.bowline.raft.storage.log;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.ReentrantLock;

/// Preallocates a segment by writing zeros ahead of the log (durability.md rule F4). An fsync then
/// needs no block allocation, which halves the cost of an append.
///
/// Thread-safe. Entries are written only below [#allocatedEnd], and zeros only above it. This class
/// never fsyncs, because the kernel reports a write-back error only once and the log writer must
/// see it (durability.md rule D-e).
final class SegmentPreallocator {
  /// The number of bytes by which the file is first extended with zeros. Each later extension
  /// doubles, up to a maximum.
  static final long FIRST_STEP = 64 << 10;

  /// The maximum number of zero bytes preallocated at a time. The log's next fsync also flushes
  /// these zeros, so a larger amount would delay an append.
  private static final long MAX_STEP = 256 << 10;

  /// Free space that a large write must leave, because other writers may use the disk concurrently.
  private static final long MIN_FREE_BYTES = 16 << 20;

  private static final long SMALL_WRITE_BYTES = 16 << 10;
  private static final int CHUNK = 64 << 10;
  private static final ByteBuffer ZEROS = DiskFile.memory(CHUNK).asReadOnlyBuffer();

  private final DiskFile file;
  private final long unit;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile long allocatedEnd;
  private volatile boolean closed;
  private volatile long step;

  /// The end offset of the range reserved for a large write in progress, or 0 if there is none.
  /// Such a write extends the file itself, so the range is not filled with zeros. Owned by the log
  /// writer.
  private long reservedEnd;

  /// Creates a preallocator for a file that is already written up to `allocatedEnd`.
  SegmentPreallocator(DiskFile file, long allocatedEnd, long step) {
    this.file = file;
    this.unit = file.writeUnit();
    this.allocatedEnd = allocatedEnd & -unit;
    this.step = step;
  }

  /// Returns the offset below which the log may write.
  long allocatedEnd() {
    return allocatedEnd;
  }

  /// Returns the size of the latest preallocation step in bytes.
  long step() {
    return step;
  }

  /// Returns whether more space should be preallocated, because less than half of the latest
  /// extension remains after `position`.
  boolean isRunningLow(long position) {
    return allocatedEnd - position < step / 2;
  }

  /// Extends the file with the next run of zeros, but not beyond offset `limit`.
  void allocateNextStep(long limit) throws IOException {
    long next = Math.min(2 * step, MAX_STEP);
    allocateTo(Math.min(allocatedEnd + next, Math.max(limit, allocatedEnd)));
    step = next;
  }

  /// Reserves space for a large write up to `end`. If the file can be extended cheaply, only checks
  /// free space; otherwise writes zeros.
  void reserveForLargeWrite(long end) throws IOException {
    long freeBytes = allocatedEnd < end ? file.roomToGrow() : -1;
    // A small write may use the margin. Otherwise it would keep out a new leader's first entry.
    boolean needsMargin = freeBytes < MIN_FREE_BYTES + SMALL_WRITE_BYTES;
    if (freeBytes < 0 || (needsMargin && end - allocatedEnd <= SMALL_WRITE_BYTES)) {
      allocateTo(end);
      return;
    }
    // Reserve under the lock, so that the background task writes zeros only after this range.
    lock.lock();
    try {
      long lacking = alignUp(end) - allocatedEnd;
      if (lacking > 0 && freeBytes < lacking + MIN_FREE_BYTES) {
        throw StorageException.full(
            "No space left for "
                + lacking
                + " bytes of log entries plus a safety margin: "
                + freeBytes
                + " bytes are free");
      }
      reservedEnd = Math.max(allocatedEnd, alignUp(end));
      allocatedEnd = reservedEnd;
    } finally {
      lock.unlock();
    }
  }

  /// Releases the reserved space after `end`, which the large write left unwritten.
  void releaseUnused(long end) {
    if (reservedEnd == 0) {
      return;
    }
    lock.lock();
    try {
      if (allocatedEnd == reservedEnd) {
        allocatedEnd = end;
      }
      reservedEnd = 0;
    } finally {
      lock.unlock();
    }
  }

  private long alignUp(long end) {
    return end + unit - 1 & -unit;
  }

  /// Writes zeros up to at least the given offset. A failure here affects no entry (durability.md
  /// rule D-e).
  void allocateTo(long minEnd) throws IOException {
    long end = alignUp(minEnd);
    while (allocatedEnd < end && !closed) {
      // Lock for each chunk separately, so that another thread waits for at most one write.
      lock.lock();
      try {
        long from = allocatedEnd;
        if (from < end && !closed) {
          long length = Math.min(CHUNK - from % CHUNK, end - from);
          file.write(ZEROS.slice(0, (int) length), from);
          allocatedEnd = from + length;
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /// Stops all further preallocation.
  void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
  }
}
