package io.bowline.raft.disk.internal;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Holds disk space for the writes that must succeed on a full disk, such as those of a restart or
/// of freeing space (durability.md rule D-e).
///
/// The space is held by a file in the data directory. The file is never read, and may be missing or
/// incomplete at any time. A log calls [#require] before each ordinary write, so such writes cannot
/// consume the space that [#run] has released.
///
/// Thread-safe. The caller must hold the directory's lock.
public final class DiskReserve {
  /// The name of the file in the data directory.
  public static final String NAME = "reserve";

  /// Covers the metadata files and the new segment that a start writes.
  private static final int BASE_BYTES = 96 << 10;

  /// The initial size, which suffices for log writes of up to 64 KiB.
  private static final int MIN_BYTES = BASE_BYTES + (64 << 10);

  private static final int STEP_BYTES = 256 << 10;

  /// Growth beyond this size is attempted only if the free space suggests that it will succeed.
  private static final long UNCHECKED_BYTES = 4 << 20;

  /// Copy-on-write file systems report free space late, and need some for their own metadata.
  private static final long COPY_ON_WRITE_MARGIN_BYTES = 16 << 20;

  private static final ByteBuffer ZEROS = DiskFile.memory(STEP_BYTES).asReadOnlyBuffer();

  /// For copy-on-write file systems, which may compress zeros to nothing.
  private static final ByteBuffer INCOMPRESSIBLE = incompressibleBytes();

  /// Disk I/O that can safely be repeated after it failed for lack of space.
  ///
  /// @param <T> the type of the result
  @FunctionalInterface
  public interface Operation<T> {
    /// Performs the I/O and returns its result.
    T call() throws IOException;
  }

  private final Disk disk;
  private final Path directory;
  private final Path file;
  private final boolean copyOnWrite;

  /// A lower bound on the file's size. Written only while holding this object's monitor.
  private volatile long heldBytes;

  /// Creates the reserve of an existing data directory. Writes nothing.
  public DiskReserve(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
    this.file = directory.resolve(NAME);
    this.copyOnWrite = disk.isCopyOnWrite(directory);
  }

  private static ByteBuffer incompressibleBytes() {
    ByteBuffer bytes = DiskFile.memory(STEP_BYTES);
    long state = 0x9E3779B97F4A7C15L;
    for (int offset = 0; offset < STEP_BYTES; offset += Long.BYTES) { // An xorshift generator.
      state ^= state << 13;
      state ^= state >>> 7;
      state ^= state << 17;
      bytes.putLong(offset, state);
    }
    return bytes.asReadOnlyBuffer();
  }

  /// Grows the reserve, if necessary, before an ordinary log write. On a copy-on-write file system,
  /// where preallocation guarantees nothing, also checks the free space.
  ///
  /// @param writeBytes the size of the write; a start after a crash must be able to copy it
  /// @param extraBytes further space to hold
  /// @throws IOException if that fails; retryable if the write should wait
  public void require(long writeBytes, long extraBytes) throws IOException {
    long wanted = BASE_BYTES + writeBytes + extraBytes;
    if (copyOnWrite) {
      requireFree(writeBytes + COPY_ON_WRITE_MARGIN_BYTES);
    }
    if (heldBytes < wanted) {
      // Grow ahead of need, because each growth costs an fsync.
      grow(
          wanted <= MIN_BYTES ? MIN_BYTES : wanted + wanted / 8 + STEP_BYTES & -STEP_BYTES, wanted);
    }
  }

  /// Returns whether a write of this many bytes fits without the reserve; false if the free space
  /// is unknown. For writes that can be postponed.
  public boolean hasFreeSpace(long writeBytes) {
    long margin = copyOnWrite ? COPY_ON_WRITE_MARGIN_BYTES : 0;
    try {
      return disk.usableBytes(directory) >= writeBytes + margin;
    } catch (IOException _) {
      return false;
    }
  }

  /// Creates the reserve when a directory opens, unless space or file descriptors are short.
  public void createIfPossible() throws IOException {
    try {
      require(0, 0);
    } catch (IOException e) {
      if (!StorageException.isRetryable(e)) {
        throw e;
      }
    }
  }

  private synchronized void grow(long goal, long wanted) throws IOException {
    boolean isNew = !disk.exists(file);
    try (DiskFile open = isNew ? disk.create(file) : disk.open(file)) {
      long size = open.size() & -DiskFile.MAX_UNIT;
      if (size < wanted) {
        fill(open, size, goal);
        open.force();
        size = goal;
      }
      if (isNew) {
        disk.syncDirectory(directory);
      }
      heldBytes = size;
    }
  }

  private void fill(DiskFile open, long from, long to) throws IOException {
    ByteBuffer filler = copyOnWrite ? INCOMPRESSIBLE : ZEROS;
    for (long at = from; at < to; at += STEP_BYTES) {
      if (at >= UNCHECKED_BYTES) {
        requireFree(to - at);
      }
      open.write(filler.slice(0, (int) Math.min(STEP_BYTES, to - at)), at);
    }
  }

  private void requireFree(long bytes) throws IOException {
    long free = disk.usableBytes(directory);
    if (free < bytes) {
      throw StorageException.full(
          "No space left in "
              + directory
              + ": the log needs "
              + bytes
              + " free bytes, but has "
              + free);
    }
  }

  /// Runs the action. If it fails for lack of space, releases the reserve and runs it again.
  public void run(Completion.Action action) throws IOException {
    call(() -> {
      action.run();
      return true;
    });
  }

  /// Like [#run], for an operation with a result.
  public <T> T call(Operation<T> operation) throws IOException {
    try {
      return operation.call();
    } catch (IOException e) {
      if (!StorageException.isLackOfSpace(e)) {
        throw e;
      }
      // Keep the monitor during the retry, so that the log cannot take the space back first.
      synchronized (this) {
        heldBytes = 0;
        WholeFile.deleteIfThere(disk, file);
        return operation.call();
      }
    }
  }
}
