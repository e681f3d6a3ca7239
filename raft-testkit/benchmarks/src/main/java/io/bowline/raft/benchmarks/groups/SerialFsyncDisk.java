package io.bowline.raft.benchmarks.groups;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;

/// A disk that, in slow mode, runs one fsync at a time and makes each take at least 5 ms.
final class SerialFsyncDisk extends ForwardingDisk {
  private static final double SECONDS = 0.005;

  private final ReentrantLock fsyncLock = new ReentrantLock(true);
  private volatile boolean isSlow;

  SerialFsyncDisk(Disk disk) {
    super(disk);
  }

  void setSlow(boolean enabled) {
    isSlow = enabled;
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new ForwardingDiskFile(file) {
      @Override
      public void force() throws IOException {
        if (!isSlow) {
          file.force();
          return;
        }
        fsyncLock.lock();
        try {
          long began = System.nanoTime();
          file.force();
          Sleeper.seconds(Math.max(0, SECONDS - (System.nanoTime() - began) / 1e9));
        } finally {
          fsyncLock.unlock();
        }
      }

      @Override
      public void force(Completion done) {
        done.after(this::force);
      }
    };
  }
}
