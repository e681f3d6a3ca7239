package io.bowline.raft;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.util.function.BooleanSupplier;

/** A disk that runs a blocking action before each fsync while a condition holds. */
final class StallingDisk extends ForwardingDisk {
  private final BooleanSupplier stalls;
  private final Runnable waiting;

  StallingDisk(BooleanSupplier stalls, Runnable waiting) {
    super(new FileDisk());
    this.stalls = stalls;
    this.waiting = waiting;
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new ForwardingDiskFile(file) {
      @Override
      public void force(Completion done) {
        if (stalls.getAsBoolean()) {
          waiting.run();
        }
        super.force(done);
      }
    };
  }
}
