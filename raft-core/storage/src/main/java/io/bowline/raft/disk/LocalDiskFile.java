package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/// A file on the local file system. Aligned writes and long reads use direct I/O where supported,
/// because a log is rarely read back and allocating a cache page costs several times as much as
/// copying it. All other I/O uses the page cache. The kernel keeps both views consistent as long as
/// writes are not concurrent.
final class LocalDiskFile implements DiskFile {
  private static final int MAX_READ = 1 << 20;

  /// Minimum read size at which direct I/O is worth the extra copy in user space.
  private static final int MIN_DIRECT_READ_BYTES = 64 << 10;

  /// Aligned per-thread buffer for direct reads. Virtual threads use the page cache instead,
  /// because an application may open each of its groups on a new one.
  private static final ThreadLocal<ByteBuffer> DIRECT_READ_BUFFER =
      ThreadLocal.withInitial(() -> DiskFile.memory(MAX_READ));

  private final Path path;
  private final FileChannel channel;
  private final boolean allowDirectIo;
  private @Nullable DirectIoChannel direct;
  private boolean directOpenAttempted;

  /// Wraps a newly opened file.
  ///
  /// @param allowDirectIo whether direct I/O may be used
  LocalDiskFile(Path path, FileChannel channel, boolean allowDirectIo) {
    this.path = path;
    this.channel = channel;
    this.allowDirectIo = allowDirectIo;
  }

  /// Returns a second channel to this file that uses direct I/O, or null if that is unavailable.
  /// The first call opens it by path, and so must happen before the file is renamed.
  private synchronized @Nullable DirectIoChannel direct() {
    if (allowDirectIo && !directOpenAttempted) {
      directOpenAttempted = true;
      direct = DirectIoChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }
    return direct;
  }

  @Override
  public int writeUnit() {
    DirectIoChannel directIo = direct();
    return directIo == null ? 1 : directIo.unit();
  }

  @Override
  public long roomToGrow() throws IOException {
    DirectIoChannel directIo = direct();
    return directIo == null ? -1 : directIo.store().getUsableSpace();
  }

  @Override
  public long size() throws IOException {
    boolean interrupted = InterruptGuard.clear();
    try {
      return channel.size();
    } finally {
      InterruptGuard.restore(interrupted);
    }
  }

  @Override
  public void claim() throws IOException {
    boolean interrupted = InterruptGuard.clear();
    try {
      if (channel.tryLock() == null) {
        throw new IOException(
            path + " is in use by another process, whose LOCK file must have been deleted");
      }
    } catch (OverlappingFileLockException e) {
      throw new IOException(path + " is in use by another class loader of this process", e);
    } finally {
      InterruptGuard.restore(interrupted);
    }
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    boolean interrupted = InterruptGuard.clear();
    try {
      boolean isCached =
          target.remaining() < MIN_DIRECT_READ_BYTES || Thread.currentThread().isVirtual();
      DirectIoChannel directIo = isCached ? null : direct();
      return directIo == null
          ? readCached(target, position)
          : readDirect(directIo, target, position);
    } finally {
      InterruptGuard.restore(interrupted);
    }
  }

  private int readCached(ByteBuffer target, long position) throws IOException {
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

  /// Reads the aligned range that covers the request, one buffer at a time.
  private static int readDirect(DirectIoChannel directIo, ByteBuffer target, long position)
      throws IOException {
    ByteBuffer piece = DIRECT_READ_BUFFER.get();
    int start = target.position();
    while (target.hasRemaining()) {
      long at = position + target.position() - start;
      int skipped = (int) at & directIo.unit() - 1;
      long units = (long) skipped + target.remaining() + directIo.unit() - 1 & -directIo.unit();
      piece.clear().limit((int) Math.min(piece.capacity(), units));
      int count = directIo.channel().read(piece, at - skipped) - skipped;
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
    DirectIoChannel directIo = direct();
    long at = position;
    boolean interrupted = InterruptGuard.clear();
    try {
      while (source.hasRemaining()) {
        FileChannel target =
            directIo != null && directIo.isAligned(source, at) ? directIo.channel() : channel;
        at += target.write(source, at);
      }
    } catch (IOException e) {
      throw cannotGrow(source.duplicate(), at) ? ShortageException.ofSpace(path, e) : e;
    } finally {
      InterruptGuard.restore(interrupted);
    }
  }

  /// Returns whether a write failed for lack of space or quota, by repeating it through the page
  /// cache. The cache reserves space at once, but reports a failing device only at the next fsync.
  private boolean cannotGrow(ByteBuffer source, long position) {
    try {
      if (position + source.remaining() <= channel.size() || !Files.isWritable(path)) {
        return false;
      }
    } catch (IOException _) {
      // The file is closed or broken.
      return false;
    }
    try {
      for (long at = position; source.hasRemaining(); ) {
        at += channel.write(source, at);
      }
      return false;
    } catch (IOException _) {
      return channel.isOpen();
    }
  }

  @Override
  public void force() throws IOException {
    boolean interrupted = InterruptGuard.clear();
    try {
      channel.force(false); // fdatasync, which also persists a changed file size
    } finally {
      InterruptGuard.restore(interrupted);
    }
  }

  @Override
  public void force(Completion done) {
    done.after(this::force);
  }

  @Override
  public synchronized void close() throws IOException {
    directOpenAttempted = true;
    try {
      if (direct != null) {
        direct.channel().close();
      }
    } finally {
      channel.close();
    }
  }
}
