package io.bowline.raft.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/// A region of a [ReadAheadFile] that is being prefetched or has been read.
final class ReadAheadChunk {
  private final ReadAheadFile file;
  private final long start;
  private final ByteBuffer bytes;
  private final int length;
  private final CompletableFuture<Void> reading;

  /// Starts filling `bytes` on the `reader` executor.
  ReadAheadChunk(ReadAheadFile file, long start, ByteBuffer bytes, Executor reader) {
    this.file = file;
    this.start = start;
    this.bytes = bytes;
    this.length = (int) Math.min(bytes.capacity(), file.size() - start);
    this.reading = CompletableFuture.runAsync(this::fill, reader);
  }

  private void fill() {
    try {
      file.fill(bytes, start, length);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  ReadAheadFile file() {
    return file;
  }

  long start() {
    return start;
  }

  long end() {
    return start + length;
  }

  /// Waits uninterruptibly for the read to finish.
  void await() throws IOException {
    try {
      reading.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UncheckedIOException unchecked) {
        throw unchecked.getCause();
      }
      throw e;
    }
  }

  /// Gives up this chunk when its data is no longer needed. Waits for the background read to
  /// finish, ignoring failure, and returns the buffer for reuse.
  ByteBuffer abandon() {
    return reading.handle((_, _) -> bytes).join();
  }

  /// Copies from the given file offset into `target`; returns the number of bytes copied.
  int copy(long offset, ByteBuffer target) {
    int from = (int) (offset - start);
    int count = Math.min(target.remaining(), length - from);
    target.put(target.position(), bytes, from, count);
    target.position(target.position() + count);
    return count;
  }
}
