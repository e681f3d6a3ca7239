package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/// Compares a database's needs with the free space and file descriptors. Thread-safe.
final class DatabaseVolume {
  enum Space {
    AMPLE,
    /// A stall may last until space is freed, because a flush or a compaction may not fit.
    TIGHT,
    /// The unflushed writes only just fit, or no longer do. The node must refuse proposals.
    LOW,
    /// RocksDB must not start a flush. It never resumes after one that lacked a descriptor.
    EXHAUSTED
  }

  private static final long MARGIN_BYTES = 4L << 20;
  private static final long MIN_FREE_BYTES = 1L << 20;

  /// About the largest compaction. Pending compactions beyond it reuse the space of earlier ones.
  private static final long MAX_MERGE_BYTES = 2L << 30;

  private static final int SPARE_DESCRIPTORS = 8;

  // A measurement costs several system calls, so writes share one for up to this long.
  private static final long MEASURE_EVERY_BYTES = 256L << 10;
  private static final long MEASURE_EVERY_NANOS = 1_000_000_000L;

  private final Disk disk;
  private final Path directory;
  private final long bufferBytes;
  private volatile Space space = Space.AMPLE;
  private long unflushedBytes;
  private long mergeBytes;
  private long writtenBytes = MEASURE_EVERY_BYTES;
  private long measuredAt;

  DatabaseVolume(Disk disk, Path directory, long bufferBytes) {
    this.disk = disk;
    this.directory = directory;
    this.bufferBytes = bufferBytes;
  }

  /// The result of the last measurement.
  Space space() {
    return space;
  }

  /// Counts a write, and returns whether to measure before it.
  synchronized boolean onWrite(long bytes) {
    writtenBytes += bytes;
    return writtenBytes >= MEASURE_EVERY_BYTES
        || System.nanoTime() - measuredAt >= MEASURE_EVERY_NANOS;
  }

  synchronized void setNeeds(long unflushedBytes, long pendingMergeBytes) {
    this.unflushedBytes = unflushedBytes;
    this.mergeBytes = Math.min(pendingMergeBytes, MAX_MERGE_BYTES);
  }

  synchronized Space measure() {
    writtenBytes = 0;
    measuredAt = System.nanoTime();
    long free = freeBytes(0);
    if (free < MIN_FREE_BYTES) {
      space = Space.EXHAUSTED;
    } else if (free < MARGIN_BYTES + unflushedBytes) {
      space = Space.LOW;
    } else {
      space = free < MARGIN_BYTES + bufferBytes + mergeBytes ? Space.TIGHT : Space.AMPLE;
    }
    return space;
  }

  /// Returns false during a shortage of descriptors, which hides the free space.
  boolean hasLessFreeThan(long bytes) {
    long free = freeBytes(0);
    return free > 0 && free < bytes;
  }

  /// Returns whether optional work may use this much, beyond the database's other needs.
  synchronized boolean hasRoomFor(long bytes, int descriptors) {
    return freeBytes(descriptors) >= MARGIN_BYTES + unflushedBytes + mergeBytes + bytes;
  }

  /// Returns 0 if descriptors are short. Other errors are left for RocksDB to report.
  private long freeBytes(int descriptors) {
    try {
      openAtOnce(SPARE_DESCRIPTORS + descriptors);
      return disk.usableBytes(directory);
    } catch (IOException e) {
      return StorageException.isRetryable(e) ? 0 : Long.MAX_VALUE;
    }
  }

  private void openAtOnce(int descriptors) throws IOException {
    if (descriptors > 0) {
      FileChannel held = FileChannel.open(directory.resolve("CURRENT"));
      try (held) {
        openAtOnce(descriptors - 1);
      }
    }
  }

  /// Returns the space that the database needs on the volume of another directory.
  synchronized long bytesNeededBeside(Path other) {
    try {
      if (!Files.getAttribute(other, "unix:dev")
          .equals(Files.getAttribute(directory, "unix:dev"))) {
        return 0;
      }
    } catch (IOException | UnsupportedOperationException _) {
      // Assume the usual layout, which has one volume.
    }
    return MARGIN_BYTES + unflushedBytes + mergeBytes;
  }
}
