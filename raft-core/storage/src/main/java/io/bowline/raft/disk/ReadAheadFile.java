package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/// A read-only file whose content a [ReadAheadScanner] prefetches in large chunks. A read at an
/// offset that the scanner has already passed goes to the file directly.
final class ReadAheadFile implements DiskFile {
  private final ReadAheadScanner scan;
  private final Path path;
  private final boolean allowDirectIo;
  private final FileChannel channel;
  private final int unit;
  private final long size;
  private @Nullable ReadAheadChunk currentChunk;
  private @Nullable DiskFile fallback;

  private ReadAheadFile(
      ReadAheadScanner scan,
      Path path,
      boolean allowDirectIo,
      FileChannel channel,
      int unit,
      long size) {
    this.scan = scan;
    this.path = path;
    this.allowDirectIo = allowDirectIo;
    this.channel = channel;
    this.unit = unit;
    this.size = size;
  }

  static ReadAheadFile open(ReadAheadScanner scan, Path path, boolean allowDirectIo)
      throws IOException {
    DirectIoChannel directIo =
        allowDirectIo ? DirectIoChannel.open(path, StandardOpenOption.READ) : null;
    FileChannel channel =
        directIo != null ? directIo.channel() : FileDisk.channel(path, StandardOpenOption.READ);
    boolean interrupted = InterruptGuard.clear();
    try {
      int unit = directIo != null ? directIo.unit() : 1;
      return new ReadAheadFile(scan, path, allowDirectIo, channel, unit, channel.size());
    } catch (IOException e) {
      channel.close();
      throw e;
    } finally {
      InterruptGuard.restore(interrupted);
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
      ReadAheadChunk chunk = chunkAt(at);
      if (chunk == null) {
        int before = target.position() - begin;
        return before + readFromFallback(target, at);
      }
      at += chunk.copy(at, target);
    }
    return target.position() - begin;
  }

  /// Advances to the chunk that contains the offset; returns null if the scan has already passed
  /// it.
  private @Nullable ReadAheadChunk chunkAt(long offset) throws IOException {
    ReadAheadChunk chunk = currentChunk;
    while (chunk == null || chunk.end() <= offset) {
      chunk = scan.nextChunk();
      currentChunk = chunk;
    }
    if (offset < chunk.start()) {
      return null;
    }
    chunk.await();
    return chunk;
  }

  private int readFromFallback(ByteBuffer target, long position) throws IOException {
    DiskFile file = fallback;
    if (file == null) {
      file =
          new LocalDiskFile(path, FileDisk.channel(path, StandardOpenOption.READ), allowDirectIo);
      fallback = file;
    }
    return file.read(target, position);
  }

  /// Reads `length` bytes at the file offset into the buffer. Runs on the prefetch thread.
  void fill(ByteBuffer bytes, long offset, int length) throws IOException {
    bytes.clear();
    while (bytes.position() < length) {
      // Direct I/O needs aligned offsets, so continue a short read from the last block boundary.
      int done = bytes.position() & -unit;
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

  /// Closes the file. All background reads of it must have finished.
  @Override
  public void close() throws IOException {
    try (channel) {
      DiskFile opened = fallback;
      if (opened != null) {
        opened.close();
      }
    }
  }
}
