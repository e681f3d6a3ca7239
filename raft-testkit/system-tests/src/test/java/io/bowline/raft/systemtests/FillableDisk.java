package io.bowline.raft.systemtests;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/// A disk whose free space a test can take away, as another program on the same volume would.
/// Overwrites always succeed. Thread-safe.
final class FillableDisk extends ForwardingDisk {
  enum Mode {
    FREE,
    /// Files can grow only into the space that deletions free.
    FULL,
    /// The other program also takes the space that deletions free.
    STAYS_FULL
  }

  private final LongSupplier volumeFreeBytes;
  private volatile Mode mode = Mode.FREE;

  // Guarded by this.
  private long freeBytes;
  private long refusedWrites;

  /// The supplier gives the free space of the volume, which limits the disk in every mode.
  FillableDisk(Disk disk, LongSupplier volumeFreeBytes) {
    super(disk);
    this.volumeFreeBytes = volumeFreeBytes;
  }

  synchronized void setMode(Mode next) {
    mode = next;
    freeBytes = 0;
    refusedWrites = 0;
  }

  /// Returns how many writes have failed since the last call of [#setMode].
  synchronized long refusedWrites() {
    return refusedWrites;
  }

  private synchronized long limit(long realFreeBytes) {
    long onVolume = Math.min(volumeFreeBytes.getAsLong(), realFreeBytes);
    return mode == Mode.FREE ? onVolume : Math.min(freeBytes, onVolume);
  }

  private synchronized void allocate(long bytes) throws IOException {
    if (bytes > limit(Long.MAX_VALUE)) {
      refusedWrites++;
      throw new IOException("No space left on device");
    }
    freeBytes -= bytes;
  }

  private synchronized void release(long bytes) {
    if (mode == Mode.FULL) {
      freeBytes += bytes;
    }
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    return limit(super.usableBytes(directory));
  }

  @Override
  public void delete(Path file) throws IOException {
    long bytes = file.toFile().length();
    super.delete(file);
    release(bytes);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    long replacedBytes = to.toFile().length();
    super.rename(from, to);
    release(replacedBytes);
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new ForwardingDiskFile(file) {
      @Override
      public long roomToGrow() throws IOException {
        return limit(super.roomToGrow());
      }

      @Override
      public void write(ByteBuffer source, long position) throws IOException {
        long growth = position + source.remaining() - size();
        if (growth > 0) {
          allocate(growth);
        }
        super.write(source, position);
      }
    };
  }
}
