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

/// One process's view of a simulated disk, which injects a [CrashPoint] at an exact operation so
/// that a test can try every crash point.
///
/// Thread-safe, because a storage may prepare files on a background thread.
final class CrashingDisk implements Disk {
  private static final int SECTOR = 512;

  private final SimulatedDisk disk;
  private final Disk process;
  private CrashPoint crashPoint = CrashPoint.NEVER;
  private int operationsUntilFault;
  private boolean triggered;
  private boolean dead;

  CrashingDisk(SimulatedDisk disk) {
    this.disk = disk;
    this.process = disk.process();
  }

  /// Sets the disk operation at which to inject the next crash or I/O error, counting operations
  /// from now.
  void arm(CrashPoint next) {
    synchronized (disk) {
      crashPoint = next;
      operationsUntilFault = next.at();
      triggered = false;
    }
  }

  /// Returns whether the scheduled crash or I/O error has been injected.
  boolean isTriggered() {
    synchronized (disk) {
      return triggered;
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

  /// A disk operation.
  @FunctionalInterface
  private interface Call<T> {
    T run() throws IOException;
  }

  private <T> T runIfAlive(Call<T> call) throws IOException {
    synchronized (disk) {
      requireAlive();
      return call.run();
    }
  }

  private <T> T runMutation(Call<T> call) throws IOException {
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
    if (triggered || crashPoint.kind() != kind || --operationsUntilFault != 0) {
      return false;
    }
    triggered = true;
    return true;
  }

  private SimulatedCrash kill() {
    dead = true;
    return new SimulatedCrash();
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    runMutation(() -> {
      process.createDirectories(directory);
      return true;
    });
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return runIfAlive(() -> process.list(directory));
  }

  @Override
  public boolean exists(Path file) throws IOException {
    return runIfAlive(() -> process.exists(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return runIfAlive(() -> new CrashingFile(process.open(file)));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return runMutation(() -> new CrashingFile(process.create(file)));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    runMutation(() -> {
      process.rename(from, to);
      return true;
    });
  }

  @Override
  public void delete(Path file) throws IOException {
    runMutation(() -> {
      process.delete(file);
      return true;
    });
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    runMutation(() -> {
      process.syncDirectory(directory);
      return true;
    });
  }

  @Override
  public Closeable lock(Path file, String holder) throws IOException {
    Closeable lock = runMutation(() -> process.lock(file, holder));
    return () -> close(lock);
  }

  private void close(Closeable open) throws IOException {
    runIfAlive(() -> {
      open.close();
      return true;
    });
  }

  private final class CrashingFile extends ForwardingDiskFile {
    private final DiskFile file;

    CrashingFile(DiskFile file) {
      super(file);
      this.file = file;
    }

    @Override
    public long size() throws IOException {
      return runIfAlive(file::size);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return runIfAlive(() -> file.read(target, position));
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      runMutation(() -> {
        if (isDue(CrashPoint.Kind.TEARS)) {
          ByteBuffer prefix = source.slice().limit(tornLength(source, position));
          if (prefix.hasRemaining()) {
            file.write(prefix, position);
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

    /// Returns the length of about half the write, ending on a sector boundary because sector
    /// writes are atomic.
    private int tornLength(ByteBuffer source, long position) {
      int sectors = Math.ceilDiv(source.remaining(), SECTOR);
      int end = sectors / 2 * SECTOR;
      int bytes = end - (int) (position % SECTOR);
      return Math.max(0, Math.min(bytes, source.remaining()));
    }

    @Override
    public void force() throws IOException {
      runMutation(() -> {
        if (isDue(CrashPoint.Kind.FAILS)) {
          disk.failFsyncs(1);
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
          disk.failFsyncs(1);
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
