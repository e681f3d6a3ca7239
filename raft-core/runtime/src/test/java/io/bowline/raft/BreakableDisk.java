package io.bowline.raft;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.concurrent.locks.LockSupport;

/// A disk that a test can make full, or whose fsync calls it can stall or fail.
final class BreakableDisk extends InterceptingDisk {
  /// The fault to inject.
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
    before(
        Operation.CREATE,
        call -> {
          if (fault == Fault.FULL) {
            throw new FileSystemException(call.path().toString(), null, "No space left on device");
          }
        });
    before(
        Operation.FORCE,
        _ -> {
          while (fault == Fault.STALLS) {
            LockSupport.parkNanos(POLL_NANOS);
          }
          if (fault == Fault.FAILS) {
            throw new IOException("Input/output error");
          }
        });
  }
}
