package io.bowline.raft.benchmarks.measure;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Logs disk stalls and process pauses of a server to stderr, for {@link StallHistory} to parse. */
public final class StallMonitor extends ForwardingDisk {
  private static final String PROPERTY = "bench.stalls";

  /** The JVM flag that enables monitoring. */
  public static final String FLAG = "-D" + PROPERTY + "=true";

  /** The shortest disk stall or process pause that is logged. */
  static final long MIN_REPORTED_MILLIS = 20;

  private static final double SLEEP_SECONDS = 0.01;

  private StallMonitor(Disk disk) {
    super(disk);
  }

  /** Starts monitoring if {@link #FLAG} is set; otherwise returns the disk unchanged. */
  public static Disk monitorIfEnabled(Disk disk) {
    if (!Boolean.getBoolean(PROPERTY)) {
      return disk;
    }
    Thread watch = new Thread(StallMonitor::detectPauses, "standstills");
    watch.setDaemon(true);
    watch.start();
    return new StallMonitor(disk);
  }

  /**
   * Detects pauses of the whole process by sleeping in a loop and checking for late wake-ups. This
   * thread waits for no lock or I/O, so only such a pause can delay it.
   */
  private static void detectPauses() {
    while (true) {
      long due = System.nanoTime() + (long) (SLEEP_SECONDS * 1e9);
      Sleeper.seconds(SLEEP_SECONDS);
      reportIfStalled(StallHistory.Kind.STANDSTILL, due);
    }
  }

  private static void reportIfStalled(StallHistory.Kind kind, long beginNanos) {
    long millis = (System.nanoTime() - beginNanos) / 1_000_000;
    if (millis >= MIN_REPORTED_MILLIS) {
      System.err.println(new StallHistory.Stall(kind, System.currentTimeMillis(), millis).line());
    }
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new WatchedFile(file);
  }

  /** Times writes as well as fsyncs, because direct I/O writes block on the disk. */
  private static final class WatchedFile extends ForwardingDiskFile {
    WatchedFile(DiskFile file) {
      super(file);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      long begin = System.nanoTime();
      super.write(source, position);
      reportIfStalled(StallHistory.Kind.DISK, begin);
    }

    @Override
    public void force() throws IOException {
      long begin = System.nanoTime();
      super.force();
      reportIfStalled(StallHistory.Kind.DISK, begin);
    }

    @Override
    public void force(Completion done) {
      done.after(this::force);
    }
  }
}
