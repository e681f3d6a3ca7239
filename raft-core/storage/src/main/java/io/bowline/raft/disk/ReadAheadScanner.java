package io.bowline.raft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/// Reads a list of files sequentially in large chunks. While the caller processes one chunk, a
/// background thread prefetches the next ones, continuing into the next file. The disk stays busy
/// as long as the caller keeps up. Not thread-safe.
final class ReadAheadScanner implements Closeable {
  /// Chunk size: a multiple of every [DirectIoChannel] unit, and larger than the 4 MiB that the
  /// kernel requests from a device at once.
  static final int CHUNK_BYTES = 8 << 20;

  /// The number of chunk buffers: one that the caller is processing, one that is being filled from
  /// disk, and one that is queued to be filled next.
  private static final int CHUNKS = 3;

  private static final BufferCache BUFFERS = new BufferCache();

  private final boolean allowDirectIo;
  private final List<Path> files;
  private final ExecutorService reader =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("bowline-read-ahead").factory());
  private final ArrayDeque<ByteBuffer> free = new ArrayDeque<>();
  private final ByteBuffer block = BUFFERS.take();
  private final ArrayDeque<ReadAheadFile> opened = new ArrayDeque<>();
  private final ArrayDeque<ReadAheadChunk> ahead = new ArrayDeque<>();
  private int openedFiles;
  private @Nullable ReadAheadFile current;
  private @Nullable ReadAheadChunk currentChunk;
  private @Nullable ReadAheadFile prefetchFile;
  private long prefetchOffset;

  /// Caches the buffer that backs all chunks, for reuse by later scans. A single allocation can use
  /// huge pages, which makes some disks several times faster.
  private static final class BufferCache {
    private @Nullable SoftReference<ByteBuffer> spare;

    synchronized ByteBuffer take() {
      ByteBuffer found = spare == null ? null : spare.get();
      spare = null;
      return found != null ? found : DiskFile.memory(CHUNKS * CHUNK_BYTES);
    }

    synchronized void giveBack(ByteBuffer block) {
      spare = new SoftReference<>(block);
    }
  }

  ReadAheadScanner(List<Path> files, boolean allowDirectIo) {
    this.files = List.copyOf(files);
    this.allowDirectIo = allowDirectIo;
    for (int i = 0; i < CHUNKS; i++) {
      free.add(block.slice(i * CHUNK_BYTES, CHUNK_BYTES));
    }
  }

  /// Closes the current file and returns the next one.
  ReadAheadFile next() throws IOException {
    closeCurrent();
    if (opened.isEmpty()) {
      openNext();
    }
    ReadAheadFile next = opened.remove();
    current = next;
    prefetch();
    return next;
  }

  /// Releases the current chunk and returns the file's next chunk, which must exist.
  ReadAheadChunk nextChunk() {
    release();
    prefetch();
    ReadAheadChunk next = ahead.remove();
    currentChunk = next;
    return next;
  }

  private void release() {
    ReadAheadChunk last = currentChunk;
    if (last != null) {
      currentChunk = null;
      free.add(last.abandon());
    }
  }

  /// Starts a background read of the upcoming file content into every unused buffer.
  private void prefetch() {
    while (!free.isEmpty()) {
      ReadAheadFile file = prefetchFile;
      if (file != null && prefetchOffset < file.size()) {
        ahead.add(new ReadAheadChunk(file, prefetchOffset, free.remove(), reader));
        prefetchOffset += CHUNK_BYTES;
      } else if (openedFiles == files.size() || opened.size() > CHUNKS || !tryOpenNext()) {
        return;
      }
    }
  }

  /// Tries to open the next file for prefetching. A failure is ignored here, because [#next]
  /// retries and reports it on reaching that file.
  private boolean tryOpenNext() {
    try {
      openNext();
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private void openNext() throws IOException {
    ReadAheadFile file = ReadAheadFile.open(this, files.get(openedFiles), allowDirectIo);
    // Count the file only after it has opened, so that a failed open does not skip it.
    openedFiles++;
    opened.add(file);
    prefetchFile = file;
    prefetchOffset = 0;
  }

  /// Closes the current file, discarding unused prefetched chunks and their errors.
  private void closeCurrent() throws IOException {
    ReadAheadFile left = current;
    if (left == null) {
      return;
    }
    current = null;
    release();
    while (!ahead.isEmpty() && ahead.element().file() == left) {
      free.add(ahead.remove().abandon());
    }
    if (prefetchFile == left) {
      prefetchFile = null;
    }
    left.close();
  }

  @Override
  public void close() throws IOException {
    try {
      closeCurrent();
      while (!opened.isEmpty()) {
        current = opened.remove();
        closeCurrent();
      }
      BUFFERS.giveBack(block);
    } finally {
      reader.shutdown();
    }
  }
}
