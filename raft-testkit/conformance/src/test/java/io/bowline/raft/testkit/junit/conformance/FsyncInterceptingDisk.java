package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;

/// A forwarding disk whose subclasses can override the behavior of fsync.
class FsyncInterceptingDisk extends ForwardingDisk {
  FsyncInterceptingDisk(Disk disk) {
    super(disk);
  }

  /// Handles every fsync of a file on this disk.
  void force(DiskFile file) throws IOException {
    file.force();
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new ForwardingDiskFile(file) {
      @Override
      public void force() throws IOException {
        FsyncInterceptingDisk.this.force(file);
      }

      @Override
      public void force(Completion done) {
        done.after(this::force);
      }
    };
  }
}
