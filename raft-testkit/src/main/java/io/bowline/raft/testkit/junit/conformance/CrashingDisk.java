package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * One process's view of a simulated disk, which injects a {@link CrashPoint} at an exact operation
 * so that a test can try every crash point.
 *
 * <p>Thread-safe, because a storage may prepare files on a background thread.
 */
final class CrashingDisk implements Disk {
  private static final int SECTOR = 512;

  private final SimulatedDisk disk;
  private final Disk process;
  private CrashPoint strike = CrashPoint.NEVER;
  private int left;
  private boolean struck;
  private boolean dead;

  CrashingDisk(SimulatedDisk disk) {
    this.disk = disk;
    this.process = disk.process();
  }

  /** Sets the next crash point and restarts the operation count. */
  void arm(CrashPoint next) {
    synchronized (disk) {
      strike = next;
      left = next.at();
      struck = false;
    }
  }

  /** Returns whether the armed crash point has been reached. */
  boolean isStruck() {
    synchronized (disk) {
      return struck;
    }
  }

  boolean isDead() {
    synchronized (disk) {
      return dead;
    }
  }

  void die() {
    synchronized (disk) {
      dead = true;
    }
  }

  private void requireAlive() {
    if (dead) {
      throw new SimulatedCrash();
    }
  }

  /** A disk operation. */
  @FunctionalInterface
  private interface Call<T> {
    T run() throws IOException;
  }

  private <T> T look(Call<T> call) throws IOException {
    synchronized (disk) {
      requireAlive();
      return call.run();
    }
  }

  private <T> T change(Call<T> call) throws IOException {
    synchronized (disk) {
      requireAlive();
      killIfDue();
      return call.run();
    }
  }

  private void killIfDue() {
    if (isDue(CrashPoint.Kind.KILLS)) {
      throw kill();
    }
  }

  private boolean isDue(CrashPoint.Kind kind) {
    if (struck || strike.kind() != kind || --left != 0) {
      return false;
    }
    struck = true;
    return true;
  }

  private SimulatedCrash kill() {
    dead = true;
    return new SimulatedCrash();
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    change(
        () -> {
          process.createDirectories(directory);
          return true;
        });
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return look(() -> process.list(directory));
  }

  @Override
  public boolean exists(Path file) throws IOException {
    return look(() -> process.exists(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return look(() -> new StruckFile(process.open(file)));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return change(() -> new StruckFile(process.create(file)));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    change(
        () -> {
          process.rename(from, to);
          return true;
        });
  }

  @Override
  public void delete(Path file) throws IOException {
    change(
        () -> {
          process.delete(file);
          return true;
        });
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    change(
        () -> {
          process.syncDirectory(directory);
          return true;
        });
  }

  @Override
  public Closeable lock(Path file, String holder) throws IOException {
    Closeable lock = change(() -> process.lock(file, holder));
    return () -> close(lock);
  }

  private void close(Closeable open) throws IOException {
    look(
        () -> {
          open.close();
          return true;
        });
  }

  private final class StruckFile extends ForwardingDiskFile {
    private final DiskFile file;

    StruckFile(DiskFile file) {
      super(file);
      this.file = file;
    }

    @Override
    public long size() throws IOException {
      return look(file::size);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return look(() -> file.read(target, position));
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      change(
          () -> {
            if (isDue(CrashPoint.Kind.TEARS)) {
              ByteBuffer some = source.slice().limit(half(source, position));
              if (some.hasRemaining()) {
                file.write(some, position);
              }
              throw kill();
            }
            if (isDue(CrashPoint.Kind.FAILS)) {
              disk.failWrites(1);
            }
            file.write(source, position);
            return true;
          });
    }

    /**
     * Returns the length of about half the write, ending on a sector boundary because sector writes
     * are atomic.
     */
    private int half(ByteBuffer source, long position) {
      int sectors = (source.remaining() + SECTOR - 1) / SECTOR;
      int end = sectors / 2 * SECTOR;
      int bytes = end - (int) (position % SECTOR);
      return Math.max(0, Math.min(bytes, source.remaining()));
    }

    @Override
    public void force() throws IOException {
      change(
          () -> {
            if (isDue(CrashPoint.Kind.FAILS)) {
              disk.failForces(1);
            }
            file.force();
            return true;
          });
    }

    @Override
    public void force(Completion done) {
      synchronized (disk) {
        requireAlive();
        killIfDue();
        if (isDue(CrashPoint.Kind.FAILS)) {
          disk.failForces(1);
        }
        file.force(done);
      }
    }

    @Override
    public void close() throws IOException {
      CrashingDisk.this.close(file);
    }
  }
}
