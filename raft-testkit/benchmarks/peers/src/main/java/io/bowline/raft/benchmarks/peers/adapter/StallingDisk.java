package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;

/// A server's disk whose fsyncs can stall for 200 ms in every 5 s. The servers take turns by the
/// machine's clock, so no two stall at once.
public final class StallingDisk extends ForwardingDisk {
  public static final int PERIOD_MILLIS = 5_000;
  private static final int STALL_MILLIS = 200;

  /// A process has only one server.
  private static volatile boolean isEnabled;

  private final long offsetMillis;

  StallingDisk(int server) {
    super(new FileDisk());
    this.offsetMillis = (long) server * PERIOD_MILLIS / Endpoints.SERVERS;
  }

  /// Starts or ends the stalls in this process.
  public static void setEnabled(boolean enabled) {
    isEnabled = enabled;
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new ForwardingDiskFile(file) {
      @Override
      public void force() throws IOException {
        awaitEndOfStall();
        super.force();
      }

      @Override
      public void force(Completion done) {
        awaitEndOfStall();
        super.force(done);
      }
    };
  }

  private void awaitEndOfStall() {
    if (isEnabled) {
      long phaseMillis = (System.currentTimeMillis() + offsetMillis) % PERIOD_MILLIS;
      if (phaseMillis < STALL_MILLIS) {
        Sleeper.seconds((STALL_MILLIS - phaseMillis) / 1e3);
      }
    }
  }
}
