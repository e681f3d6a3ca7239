package io.bowline.raft.testkit.disk;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessDied;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One process's view of a [SimulatedDisk]. The process can be [set to crash][#arm] during a disk
/// operation. After it has died, its disk operations throw [ProcessDied].
public final class ProcessDisk implements Disk {
  private final SimulatedDisk disk;
  private final SnapshotStepTracker steps = new SnapshotStepTracker();
  private boolean dead;
  private int openFiles;
  private int changesLeft;
  private @Nullable Runnable crashAction;

  ProcessDisk(SimulatedDisk disk) {
    this.disk = disk;
  }

  /// Marks the process as crashed.
  public void die() {
    dead = true;
  }

  /// Kills the process at its `changes`-th disk modification from now: just before it, just after
  /// it, or between two sectors of a write.
  ///
  /// @param onDeath ends the process before its stack is unwound
  public void arm(int changes, Runnable onDeath) {
    changesLeft = changes;
    crashAction = onDeath;
  }

  /// Cancels the scheduled crash.
  public void disarm() {
    crashAction = null;
  }

  /// Returns the tracker that infers from disk operations which snapshot step, such as writing or
  /// installing, this process is in.
  public SnapshotStepTracker steps() {
    return steps;
  }

  /// Returns the number of open files.
  public int openFiles() {
    return openFiles;
  }

  private void requireAlive() {
    if (dead) {
      throw new ProcessDied();
    }
  }

  /// A disk modification, at which a crash can be injected.
  @FunctionalInterface
  private interface Change {
    void run() throws IOException;
  }

  private void change(Path file, boolean removes, Change change) throws IOException {
    requireAlive();
    steps.beforeChange(file, removes);
    if (!countDownToCrash()) {
      change.run();
      return;
    }
    if (disk.random().nextBoolean()) {
      change.run();
    }
    throw kill();
  }

  private boolean countDownToCrash() {
    return crashAction != null && --changesLeft == 0;
  }

  private ProcessDied kill() {
    Runnable onDeath = crashAction;
    crashAction = null;
    if (onDeath != null) {
      onDeath.run();
    }
    dead = true;
    return new ProcessDied();
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    change(directory, false, () -> disk.createDirectories(directory));
  }

  @Override
  public List<String> list(Path directory) {
    requireAlive();
    return disk.list(directory);
  }

  @Override
  public boolean exists(Path file) {
    requireAlive();
    return disk.exists(file);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    requireAlive();
    SimulatedFile found = disk.file(file);
    disk.requireHandle();
    return new ProcessFile(file, found);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    change(file, false, () -> disk.create(file));
    return open(file);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    change(from, true, () -> disk.rename(from, to));
    disk.counts().logFiles += isLogFile(to) ? 1 : 0;
    disk.counts().logFilesRemoved += isLogFile(from) ? 1 : 0;
    disk.counts().snapshots += DiskLayout.holdsSnapshots(to.getParent()) ? 1 : 0;
    steps.renamed(from);
  }

  @Override
  public void delete(Path file) throws IOException {
    change(file, true, () -> disk.delete(file));
    disk.counts().logFilesRemoved += isLogFile(file) ? 1 : 0;
  }

  private static boolean isLogFile(Path file) {
    return file.startsWith(Names.DIRECTORY) && DiskLayout.isSegment(file);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    disk.counts().fsyncs++;
    change(directory, false, () -> disk.syncDirectory(directory));
  }

  /// Returns the free space. A disk that a fault has filled reports 0 only half of the time, to
  /// simulate a disk that fills up between this query and the next write.
  @Override
  public long usableBytes(Path directory) {
    requireAlive();
    boolean seen = disk.isFull() && disk.random().nextBoolean();
    disk.counts().snapshotsPostponed += seen ? 1 : 0;
    return seen ? 0 : disk.freeBytes();
  }

  @Override
  public Closeable lock(Path file, String holder) throws IOException {
    change(file, false, () -> disk.lock(file, holder));
    return () -> {
      requireAlive();
      disk.unlock(file);
    };
  }

  private final class ProcessFile implements DiskFile {
    private final Path path;
    private final SimulatedFile file;
    private boolean closed;

    ProcessFile(Path path, SimulatedFile file) {
      this.path = path;
      this.file = file;
      openFiles++;
    }

    private void requireOpen() throws IOException {
      requireAlive();
      if (closed) {
        throw new IOException("the file is closed");
      }
    }

    @Override
    public int writeUnit() {
      return disk.writeUnit();
    }

    @Override
    public long roomToGrow() throws IOException {
      requireOpen();
      // The margin that a growing file must leave exceeds a whole scaled-down volume.
      if (disk.writeUnit() == 1 || disk.freeBytes() < Long.MAX_VALUE) {
        return -1;
      }
      return disk.isFull() ? 0 : Long.MAX_VALUE;
    }

    @Override
    public long size() throws IOException {
      requireOpen();
      return file.size();
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      requireOpen();
      return disk.read(path, file, target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      requireOpen();
      steps.beforeChange(path, false);
      if (countDownToCrash()) {
        disk.writeTorn(file, source.slice().limit(tornWriteLength(source, position)), position);
        throw kill();
      }
      if (disk.isFull() && position + source.remaining() > file.size()) {
        disk.counts().recordDiskFull(steps.current());
      }
      disk.write(file, source, position);
    }

    /// Randomly chooses how many bytes of a write complete before a crash. The written part ends at
    /// a sector boundary, as docs/design/durability.md assumes.
    private int tornWriteLength(ByteBuffer source, long position) {
      int sectors = source.remaining() / SimulatedFile.SECTOR + 1;
      int end = disk.random().nextInt(sectors + 1) * SimulatedFile.SECTOR;
      int some = end - (int) (position % SimulatedFile.SECTOR);
      return Math.max(0, Math.min(some, source.remaining()));
    }

    @Override
    public void force() throws IOException {
      requireOpen();
      disk.counts().fsyncs++;
      boolean fails = disk.nextFsyncFails();
      change(path, false, () -> completeFsync(file.beginFsync(), fails));
      if (fails) {
        throw new IOException("simulated: fsync failed");
      }
    }

    @Override
    public void force(Completion done) {
      requireAlive();
      if (closed) {
        done.completed(new IOException("the file is closed"));
        return;
      }
      steps.beforeChange(path, false);
      if (countDownToCrash()) {
        throw kill();
      }
      disk.counts().fsyncs++;
      disk.counts().logFsyncs += path.startsWith(Names.DIRECTORY) ? 1 : 0;
      boolean fails = disk.nextFsyncFails();
      SimulatedFile.Fsync force = file.beginFsync();
      disk.scheduler()
          .force(
              () -> completeFsync(force, fails),
              () -> done.completed(fails ? new IOException("simulated: fsync failed") : null));
    }

    private void completeFsync(SimulatedFile.Fsync force, boolean fails) {
      if (fails) {
        force.fail();
      } else {
        force.succeed();
      }
    }

    @Override
    public void close() {
      requireAlive();
      openFiles -= closed ? 0 : 1;
      closed = true;
    }
  }
}
