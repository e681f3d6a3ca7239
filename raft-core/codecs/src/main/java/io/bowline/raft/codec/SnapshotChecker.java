package io.bowline.raft.codec;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.SnapshotCheckReport;
import io.bowline.raft.threads.HeapReserve;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Enumeration;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Reads the snapshots of one codec back while they are written.
///
/// Bytes that are unreadable, or differ from the state, fail the snapshot. If the heap is too small
/// for the check, only a cheaper one runs, and a snapshot that passes it is accepted with a
/// warning: a failure would repeat on every replica and for every later snapshot. Thread-safe.
final class SnapshotChecker {
  private static final GuardedLogger LOG = GuardedLogger.of(SnapshotChecker.class);

  /// Smaller snapshots do not cause a shortage of heap, so they are checked even after one.
  private static final long ALWAYS_CHECKED_BYTES = 1 << 20;

  /// Compares a state with its snapshot.
  interface Check {
    /// Returns a description of the first difference, or null. Throws if it cannot read.
    @Nullable String difference(InputStream written, HeapReserve reserve) throws IOException;
  }

  /// Larger snapshots are not checked. Lowered after a shortage, because each stalls the JVM.
  private volatile long maxBytes = Long.MAX_VALUE;

  /// Returns a snapshot that writes `content` and then checks it.
  StateSnapshot checking(StateSnapshot content, Check check) {
    return checking(content, check, () -> {});
  }

  /// @param fallback runs if the heap is too small for `check`, and throws to fail the snapshot
  StateSnapshot checking(StateSnapshot content, Check check, Runnable fallback) {
    return out -> {
      RecordingStream bytes = new RecordingStream(out, maxBytes);
      content.writeTo(bytes);
      if (bytes.size > bytes.limit || !verify(bytes, check)) {
        runFallback(fallback);
        warnOfSmallHeap();
      }
    };
  }

  private static void runFallback(Runnable fallback) throws IOException {
    try {
      fallback.run();
    } catch (RuntimeException | OutOfMemoryError e) {
      if (!isOutOfMemory(e)) {
        throw new IOException("the snapshot would not restore the state: " + e.getMessage(), e);
      }
    }
  }

  /// Returns false if the heap is too small.
  private boolean verify(RecordingStream bytes, Check check) throws IOException {
    String difference;
    try {
      bytes.reserve.require();
      difference = check.difference(bytes.replay(), bytes.reserve);
    } catch (IOException | OutOfMemoryError e) {
      if (!isOutOfMemory(e)) {
        throw e;
      }
      bytes.chunks.clear();
      maxBytes = Math.max(ALWAYS_CHECKED_BYTES, bytes.size / 2);
      return false;
    }
    if (difference != null) {
      throw new IOException(difference);
    }
    SnapshotCheckReport.record(null);
    return true;
  }

  private void warnOfSmallHeap() {
    String warning =
        "the heap is too small to check that a snapshot restores the state, so it is kept"
            + " unchecked; raise -Xmx to leave room for another copy of the state";
    LOG.warn(null, warning);
    SnapshotCheckReport.record(warning);
  }

  /// Jackson wraps whatever a constructor or a setter throws.
  private static boolean isOutOfMemory(Throwable failure) {
    return CauseChain.contains(failure, OutOfMemoryError.class);
  }

  /// Forwards a snapshot's bytes and keeps a copy while they are within a limit. The copy is kept
  /// in chunks, because a snapshot may exceed the size limit of an array.
  private static final class RecordingStream extends OutputStream {
    private final HeapReserve reserve = HeapReserve.acquire();
    private final Queue<byte[]> chunks = new ArrayDeque<>();
    private final OutputStream target;
    private final long limit;
    private long size;

    RecordingStream(OutputStream target, long limit) {
      this.target = target;
      this.limit = limit;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      target.write(bytes, offset, length);
      size += length;
      if (size > limit || reserve.isUsedUp()) {
        chunks.clear();
      } else {
        chunks.add(Arrays.copyOfRange(bytes, offset, offset + length));
      }
    }

    @Override
    public void flush() throws IOException {
      target.flush();
    }

    /// Returns the bytes written so far, and releases each chunk after it has been read.
    @SuppressWarnings("JdkObsolete") // SequenceInputStream requires an Enumeration.
    InputStream replay() {
      return new SequenceInputStream(
          new Enumeration<InputStream>() {
            @Override
            public boolean hasMoreElements() {
              reserve.require();
              return !chunks.isEmpty();
            }

            @Override
            public InputStream nextElement() {
              return new ByteArrayInputStream(chunks.remove());
            }
          });
    }
  }
}
