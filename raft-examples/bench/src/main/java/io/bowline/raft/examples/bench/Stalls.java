package io.bowline.raft.examples.bench;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A server's own evidence: it writes a line to stderr whenever its disk, or the whole process, has
 * stood still. {@link Evidence} reads them.
 */
final class Stalls extends ForwardingDisk {
  private static final String PROPERTY = "bench.stalls";

  /** The flag of a JVM that is to watch. */
  static final String FLAG = "-D" + PROPERTY + "=true";

  /** Shorter ones are not told. */
  static final long TOLD_MILLIS = 20;

  private static final double NAP_SECONDS = 0.01;

  private Stalls(Disk disk) {
    super(disk);
  }

  /** Without {@link #FLAG} it is the same disk, and nothing is watched. */
  static Disk watchedIfAsked(Disk disk) {
    if (!Boolean.getBoolean(PROPERTY)) {
      return disk;
    }
    Thread watch = new Thread(Stalls::nap, "standstills");
    watch.setDaemon(true);
    watch.start();
    return new Stalls(disk);
  }

  /** A thread that needs nothing but a processor is late only if all of the process is. */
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

  /** Writes count too: those that go past the page cache wait for the disk. */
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
