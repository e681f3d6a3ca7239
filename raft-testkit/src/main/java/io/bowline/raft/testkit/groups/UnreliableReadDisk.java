package io.bowline.raft.testkit.groups;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A process's disk whose reads can go wrong although the stored bytes are intact. */
final class UnreliableReadDisk extends ForwardingDisk {
  private final BooleanSupplier readFails;
  private final Consumer<Path> beforeRename;
  private boolean garblesIdentity;
  private boolean hasFailed;

  /**
   * Wraps a disk.
   *
   * @param readFails decides for each read whether it throws
   * @param beforeRename receives the new path of each renamed file
   */
  UnreliableReadDisk(Disk disk, BooleanSupplier readFails, Consumer<Path> beforeRename) {
    super(disk);
    this.readFails = readFails;
    this.beforeRename = beforeRename;
  }

  /** Makes the next read of an identity file return one wrong bit. */
  void garbleIdentityOnce() {
    garblesIdentity = true;
  }

  boolean hasFailed() {
    return hasFailed;
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    beforeRename.accept(to);
    super.rename(from, to);
  }

  @Override
  public DiskFile open(Path path) throws IOException {
    DiskFile file = super.open(path);
    if (!garblesIdentity || !path.endsWith("identity")) {
      return file;
    }
    garblesIdentity = false;
    return new ForwardingDiskFile(file) {
      @Override
      public int read(ByteBuffer target, long position) throws IOException {
        int count = super.read(target, position);
        if (count > 0) {
          int last = target.position() - 1;
          target.put(last, (byte) (target.get(last) ^ 1));
        }
        return count;
      }
    };
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    return new ForwardingDiskFile(file) {
      @Override
      public int read(ByteBuffer target, long position) throws IOException {
        try {
          if (readFails.getAsBoolean()) {
            throw new IOException("simulated: input/output error");
          }
          return super.read(target, position);
        } catch (IOException e) {
          hasFailed = true;
          throw e;
        }
      }
    };
  }
}
