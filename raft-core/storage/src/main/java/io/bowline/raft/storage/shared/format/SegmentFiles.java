package io.bowline.raft.storage.shared.format;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/// Tracks the shared log's segment files and manifest. A *log position* packs a segment number and
/// an offset into one long. Thread-safe.
public final class SegmentFiles {
  private static final GuardedLogger LOGGER = GuardedLogger.of(SegmentFiles.class);
  public static final String LOG = "log";
  public static final int MAX_ZERO_BYTES = 256 << 10;
  private static final ByteBuffer ZEROS = DiskFile.memory(MAX_ZERO_BYTES);

  public final Disk disk;
  public final Path directory;
  public final DiskReserve reserve;
  public final SpareSegment spare;

  /// Receives the number of a segment whose entries could not be read.
  public volatile LongConsumer failedReadListener = _ -> {};

  /// A segment whose entries cannot be read back, even if its blocks pass their checksums; or 0.
  public volatile long unusableSegment;

  /// The sizes of sealed segments, by segment number.
  private final TreeMap<Long, Long> sizes = new TreeMap<>();

  private volatile long sealedBytes;
  private volatile SharedLogManifest manifest;
  private boolean closed;
  private boolean lastSaveFailed;

  public SegmentFiles(Disk disk, Path directory, SharedLogManifest manifest) {
    this.disk = disk;
    this.directory = directory;
    this.reserve = new DiskReserve(disk, directory);
    this.manifest = manifest;
    this.spare = new SpareSegment(disk, path(0));
  }

  public static long logPosition(long segment, long offset) {
    return segment << 32 | offset;
  }

  public static long segment(long logPosition) {
    return logPosition >>> 32;
  }

  public static long offset(long logPosition) {
    return logPosition & 0xffff_ffffL;
  }

  public static ByteBuffer zeros(int bytes) {
    return ZEROS.slice(0, bytes);
  }

  public static String name(long segment) {
    String digits = Long.toString(segment);
    return "0".repeat(20 - digits.length()) + digits + ".log";
  }

  public static StorageException corruption(Path file, String what) {
    return new StorageException(
        file
            + ": "
            + what
            + ". No group in this directory can start. "
            + StorageException.WAYS_OUT);
  }

  public Path path(long segment) {
    return directory.resolve(LOG).resolve(name(segment));
  }

  public SharedLogManifest manifest() {
    return manifest;
  }

  public long sealedBytes() {
    return sealedBytes;
  }

  public synchronized long sealedBytes(long segment) {
    return sizes.getOrDefault(segment, 0L);
  }

  public synchronized void markSealed(long segment, long bytes) {
    sizes.put(segment, bytes);
    sealedBytes = sizes.values().stream().mapToLong(Long::longValue).sum();
  }

  /// Creates or reuses a segment file and writes its header, replacing any leftover file. The
  /// caller must fsync it.
  public DiskFile create(SegmentHeader header) throws IOException {
    WholeFile.deleteIfThere(disk, path(header.number()));
    if (spare.tryReuse(header, path(header.number()))) {
      return disk.open(path(header.number()));
    }
    DiskFile file = disk.create(path(header.number()));
    try {
      file.write(header.encode(), 0);
      return file;
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  /// Records an fsynced segment in the manifest as the end of the log (durability.md,
  /// host-directory rule O3).
  public synchronized void publishNewest(long segment, long durableBlock) throws IOException {
    disk.syncDirectory(directory.resolve(LOG));
    publish(manifest.withNewest(segment, durableBlock));
  }

  /// Records in the manifest that the log is durable up to this block, unless it says so already or
  /// the new manifest cannot be written now (durability.md rule D-c).
  ///
  /// @throws IOException if the rename or the directory's fsync failed
  public synchronized void tryPublishDurable(long block) throws IOException {
    if (closed || block <= manifest.durableBlock() || !reserve.hasFreeSpace(BlockHeader.PAGE)) {
      return;
    }
    SharedLogManifest next = manifest.withNewest(manifest.newestSegment(), block);
    Path written;
    try {
      written = next.writeTemporary(disk, directory);
    } catch (IOException e) {
      // Even a failed fsync is harmless here, because the next attempt creates a new file.
      if (!lastSaveFailed) {
        LOGGER.warn(e, "cannot record the end of the log; will retry", "directory", directory);
      }
      lastSaveFailed = true;
      return;
    }
    lastSaveFailed = false;
    WholeFile.publish(disk, written, directory.resolve(SharedLogManifest.NAME));
    manifest = next;
  }

  /// Replaces a corrupt manifest file.
  public synchronized void rewriteManifest() throws IOException {
    publish(manifest);
  }

  private void publish(SharedLogManifest next) throws IOException {
    if (closed) {
      throw new StorageException(directory + " is closed");
    }
    next.publish(disk, directory);
    manifest = next;
  }

  /// Deletes the oldest segment or keeps it as the spare. Its records must no longer be needed. It
  /// is removed from the manifest (the stored list of segments) first, so that a crash cannot leave
  /// a listed file missing (durability.md, host-directory rule O4). That manifest also records the
  /// durable block, because the only copies of the segment's records are now at the end of the log.
  public synchronized void dropOldest(long oldest, long durableBlock, boolean reusable)
      throws IOException {
    publish(manifest.withFirst(oldest + 1, Math.max(durableBlock, manifest.durableBlock())));
    Long bytes = sizes.remove(oldest);
    sealedBytes -= bytes == null ? 0 : bytes;
    if (!reusable || !spare.tryKeep(path(oldest))) {
      WholeFile.deleteIfThere(disk, path(oldest));
    }
  }

  /// Rejects further changes, because the directory lock is about to be released.
  public synchronized void close() throws IOException {
    closed = true;
    spare.delete();
  }
}
