package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A file on the local file system. Aligned writes and long reads use direct I/O where supported,
 * because a log is rarely read back and allocating a cache page costs several times as much as
 * copying it. All other I/O uses the page cache. The kernel keeps both views consistent as long as
 * writes are not concurrent.
 */
final class LocalDiskFile implements DiskFile {
  private static final int MAX_READ = 1 << 20;

  /** Minimum read size at which direct I/O is worth the extra copy in user space. */
  private static final int LONG_READ = 64 << 10;

  /** Aligned per-thread buffer for direct reads. */
  private static final ThreadLocal<ByteBuffer> PIECE =
      ThreadLocal.withInitial(() -> DiskFile.memory(MAX_READ));

  private final Path path;
  private final FileChannel channel;
  private final boolean mayPassCache;
  private @Nullable DirectIoChannel direct;
  private boolean tried;

  /**
   * Wraps a newly opened file.
   *
   * @param mayPassCache whether direct I/O may be used
   */
  LocalDiskFile(Path path, FileChannel channel, boolean mayPassCache) {
    this.path = path;
    this.channel = channel;
    this.mayPassCache = mayPassCache;
  }

  /**
   * Opens the direct channel lazily, by path. The first call must precede any rename of the file.
   */
  private synchronized @Nullable DirectIoChannel direct() {
    if (mayPassCache && !tried) {
      tried = true;
      direct = DirectIoChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }
    return direct;
  }

  @Override
  public int writeUnit() {
    DirectIoChannel past = direct();
    return past == null ? 1 : past.unit();
  }

  @Override
  public long roomToGrow() throws IOException {
    DirectIoChannel past = direct();
    return past == null ? -1 : past.store().getUsableSpace();
  }

  @Override
  public long size() throws IOException {
    boolean interrupted = InterruptGuard.takeAway();
    try {
      return channel.size();
    } finally {
      InterruptGuard.giveBack(interrupted);
    }
  }

  @Override
  public void claim() throws IOException {
    boolean interrupted = InterruptGuard.takeAway();
    try {
      if (channel.tryLock() == null) {
        throw new IOException(
            path + " is in use by another process, whose LOCK file must have been deleted");
      }
    } catch (OverlappingFileLockException e) {
      throw new IOException(path + " is in use by another class loader of this process", e);
    } finally {
      InterruptGuard.giveBack(interrupted);
    }
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    boolean interrupted = InterruptGuard.takeAway();
    try {
      DirectIoChannel past = target.remaining() < LONG_READ ? null : direct();
      return past == null ? readThrough(target, position) : readPast(past, target, position);
    } finally {
      InterruptGuard.giveBack(interrupted);
    }
  }

  private int readThrough(ByteBuffer target, long position) throws IOException {
    int start = target.position();
    int end = target.limit();
    int got = 0;
    while (target.position() < end && got >= 0) {
      // Limit each read: the JDK allocates a direct buffer of this size and caches it per thread.
      target.limit(Math.min(end, target.position() + MAX_READ));
      got = channel.read(target, position + target.position() - start);
    }
    target.limit(end);
    return target.position() - start;
  }

  /** Reads the aligned range that covers the request, one buffer at a time. */
  private static int readPast(DirectIoChannel past, ByteBuffer target, long position)
      throws IOException {
    ByteBuffer piece = PIECE.get();
    int start = target.position();
    while (target.hasRemaining()) {
      long at = position + target.position() - start;
      int skipped = (int) at & past.unit() - 1;
      long units = (long) skipped + target.remaining() + past.unit() - 1 & -past.unit();
      piece.clear().limit((int) Math.min(piece.capacity(), units));
      int count = past.channel().read(piece, at - skipped) - skipped;
      if (count <= 0) {
        break; // end of file
      }
      target.put(
          piece.flip().position(skipped).limit(skipped + Math.min(count, target.remaining())));
    }
    return target.position() - start;
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    DirectIoChannel past = direct();
    long at = position;
    boolean interrupted = InterruptGuard.takeAway();
    try {
      while (source.hasRemaining()) {
        FileChannel way = past != null && past.takes(source, at) ? past.channel() : channel;
        at += way.write(source, at);
      }
    } finally {
      InterruptGuard.giveBack(interrupted);
    }
  }

  @Override
  public void force() throws IOException {
    boolean interrupted = InterruptGuard.takeAway();
    try {
      channel.force(false); // fdatasync, which also persists a changed file size
    } finally {
      InterruptGuard.giveBack(interrupted);
    }
  }

  @Override
  public void force(Completion done) {
    done.after(this::force);
  }

  @Override
  public synchronized void close() throws IOException {
    tried = true;
    try {
      if (direct != null) {
        direct.channel().close();
      }
    } finally {
      channel.close();
    }
  }
}
