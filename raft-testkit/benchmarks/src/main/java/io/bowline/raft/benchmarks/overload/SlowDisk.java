package io.bowline.raft.benchmarks.overload;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.LockSupport;

/// A disk that delays each fsync to limit throughput to a given number of bytes per second.
final class SlowDisk extends ForwardingDisk {
  private final long bytesPerSecond;

  SlowDisk(Disk disk, long bytesPerSecond) {
    super(disk);
    this.bytesPerSecond = bytesPerSecond;
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new SlowFile(file);
  }

  private final class SlowFile extends ForwardingDiskFile {
    private long unsyncedBytes;

    SlowFile(DiskFile file) {
      super(file);
    }

    @Override
    public void write(ByteBuffer bytes, long position) throws IOException {
      // Zeros that only preallocate the log do not count towards the throughput limit.
      unsyncedBytes += isZeros(bytes) ? 0 : bytes.remaining();
      super.write(bytes, position);
    }

    @Override
    public void force() throws IOException {
      await();
      super.force();
    }

    @Override
    public void force(Completion done) {
      await();
      super.force(done);
    }

    private static boolean isZeros(ByteBuffer bytes) {
      for (int at = bytes.position(); at + Long.BYTES <= bytes.limit(); at += Long.BYTES) {
        if (bytes.getLong(at) != 0) {
          return false;
        }
      }
      return true;
    }

    private void await() {
      long end = System.nanoTime() + (long) (1e9 * unsyncedBytes / bytesPerSecond);
      unsyncedBytes = 0;
      for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
        LockSupport.parkNanos(left);
      }
    }
  }
}
