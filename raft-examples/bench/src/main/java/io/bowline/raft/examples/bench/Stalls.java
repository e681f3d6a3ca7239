package io.bowline.raft.examples.bench;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Logs disk stalls and process pauses of a server to stderr, for {@link Evidence} to parse. */
final class Stalls extends ForwardingDisk {
  private static final String PROPERTY = "bench.stalls";

  /** The JVM flag that enables monitoring. */
  static final String FLAG = "-D" + PROPERTY + "=true";

  /** Shorter stalls are not logged. */
  static final long TOLD_MILLIS = 20;

  private static final double NAP_SECONDS = 0.01;

  private Stalls(Disk disk) {
    super(disk);
  }

  /** Starts monitoring if {@link #FLAG} is set; otherwise returns the disk unchanged. */
  static Disk watchedIfAsked(Disk disk) {
    if (!Boolean.getBoolean(PROPERTY)) {
      return disk;
    }
    Thread watch = new Thread(Stalls::nap, "standstills");
    watch.setDaemon(true);
    watch.start();
    return new Stalls(disk);
  }

  /**
   * Sleeps in a loop. This thread needs only a CPU, so a late wake-up means that the whole process
   * paused.
   */
  private static void nap() {
    while (true) {
      long due = System.nanoTime() + (long) (NAP_SECONDS * 1e9);
      Wait.seconds(NAP_SECONDS);
      ended(Evidence.Kind.STANDSTILL, due);
    }
  }

  private static void ended(Evidence.Kind kind, long beginNanos) {
    long millis = (System.nanoTime() - beginNanos) / 1_000_000;
    if (millis >= TOLD_MILLIS) {
      System.err.println(new Evidence.Stall(kind, System.currentTimeMillis(), millis).line());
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
      ended(Evidence.Kind.DISK, begin);
    }

    @Override
    public void force() throws IOException {
      long begin = System.nanoTime();
      super.force();
      ended(Evidence.Kind.DISK, begin);
    }

    @Override
    public void force(Completion done) {
      done.after(this::force);
    }
  }
}
