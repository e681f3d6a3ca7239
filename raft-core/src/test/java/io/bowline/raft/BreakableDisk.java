package io.bowline.raft;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/** A disk that a test can make full, or whose fsync calls it can stall or fail. */
final class BreakableDisk extends ForwardingDisk {
  /** The fault to inject. */
  enum Fault {
    NONE,
    FULL,
    STALLS,
    FAILS
  }

  private static final long POLL_NANOS = 1_000_000;

  volatile Fault fault = Fault.NONE;

  BreakableDisk() {
    super(new FileDisk());
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    if (fault == Fault.FULL) {
      throw new FileSystemException(file.toString(), null, "No space left on device");
    }
    return super.create(file);
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new ForwardingDiskFile(file) {
      @Override
      public void force(Completion done) {
        while (fault == Fault.STALLS) {
          LockSupport.parkNanos(POLL_NANOS);
        }
        if (fault == Fault.FAILS) {
          done.completed(new IOException("Input/output error"));
        } else {
          super.force(done);
        }
      }
    };
  }
}
