package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A read-only file in a {@link ReadAheadScanner}. A read before the current chunk falls back to an
 * ordinary file read.
 */
final class ReadAheadFile implements DiskFile {
  private final ReadAheadScanner scan;
  private final Path path;
  private final boolean mayPassCache;
  private final FileChannel channel;
  private final int unit;
  private final long size;
  private @Nullable ReadAheadChunk piece;
  private @Nullable DiskFile behind;

  private ReadAheadFile(
      ReadAheadScanner scan,
      Path path,
      boolean mayPassCache,
      FileChannel channel,
      int unit,
      long size) {
    this.scan = scan;
    this.path = path;
    this.mayPassCache = mayPassCache;
    this.channel = channel;
    this.unit = unit;
    this.size = size;
  }

  static ReadAheadFile open(ReadAheadScanner scan, Path path, boolean mayPassCache)
      throws IOException {
    DirectIoChannel past =
        mayPassCache ? DirectIoChannel.open(path, StandardOpenOption.READ) : null;
    FileChannel channel =
        past != null ? past.channel() : FileDisk.channel(path, StandardOpenOption.READ);
    boolean interrupted = InterruptGuard.takeAway();
    try {
      int unit = past != null ? past.unit() : 1;
      return new ReadAheadFile(scan, path, mayPassCache, channel, unit, channel.size());
    } catch (IOException e) {
      channel.close();
      throw e;
    } finally {
      InterruptGuard.giveBack(interrupted);
    }
  }

  @Override
  public long size() {
    return size;
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    int begin = target.position();
    long at = position;
    while (target.hasRemaining() && at < size) {
      ReadAheadChunk seen = pieceAt(at);
      if (seen == null) {
        int before = target.position() - begin;
        return before + readBehind(target, at);
      }
      at += seen.copy(at, target);
    }
    return target.position() - begin;
  }

  /**
   * Advances to the chunk that contains the offset; returns null if the scan has already passed it.
   */
  private @Nullable ReadAheadChunk pieceAt(long offset) throws IOException {
    ReadAheadChunk seen = piece;
    while (seen == null || seen.end() <= offset) {
      seen = scan.turn();
      piece = seen;
    }
    if (offset < seen.start()) {
      return null;
    }
    seen.await();
    return seen;
  }

  private int readBehind(ByteBuffer target, long position) throws IOException {
    DiskFile file = behind;
    if (file == null) {
      file = new LocalDiskFile(path, FileDisk.channel(path, StandardOpenOption.READ), mayPassCache);
      behind = file;
    }
    return file.read(target, position);
  }

  /** Called by the thread that reads ahead. */
  void fill(ByteBuffer bytes, long offset, int length) throws IOException {
    bytes.clear();
    while (bytes.position() < length) {
      int done = bytes.position() & -unit; // a read normally ends unaligned only at end of file
      bytes.position(done);
      if (channel.read(bytes, offset + done) <= 0 || bytes.position() - done < unit) {
        break;
      }
    }
    if (bytes.position() < length) {
      throw new IOException(path + " is shorter than the expected " + size + " bytes");
    }
  }

  @Override
  public void write(ByteBuffer source, long position) {
    throw readOnly();
  }

  @Override
  public void force() {
    throw readOnly();
  }

  @Override
  public void force(Completion done) {
    throw readOnly();
  }

  private UnsupportedOperationException readOnly() {
    return new UnsupportedOperationException(path + " is read-only during a scan");
  }

  /** Must be called only after all prefetches of this file have finished. */
  @Override
  public void close() throws IOException {
    try (channel) {
      DiskFile opened = behind;
      if (opened != null) {
        opened.close();
      }
    }
  }
}
