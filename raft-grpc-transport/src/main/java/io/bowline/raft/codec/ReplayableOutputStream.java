package io.bowline.raft.codec;

import io.bowline.raft.logging.GuardedLogger;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Enumeration;
import java.util.Queue;

/**
 * Forwards a snapshot's bytes and keeps a copy, so that the codec can read them back. The copy is
 * kept in chunks, because a snapshot may exceed the size limit of an array.
 *
 * <p>If the heap is too small for the check, the snapshot is accepted with a warning. A failure
 * would repeat on every replica and for every later snapshot.
 *
 * <p>Not thread-safe.
 */
final class ReplayableOutputStream extends OutputStream {
  private static final GuardedLogger LOG = GuardedLogger.of(ReplayableOutputStream.class);

  /** Reads a snapshot back, and throws if it would not restore the state. */
  interface Check {
    void verify(InputStream written, HeapReserve reserve) throws IOException;
  }

  private final HeapReserve reserve = HeapReserve.acquire();
  private final OutputStream target;
  private final Queue<byte[]> chunks = new ArrayDeque<>();

  ReplayableOutputStream(OutputStream target) {
    this.target = target;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    target.write(bytes, offset, length);
    if (reserve.isUsedUp()) {
      chunks.clear();
    } else {
      chunks.add(Arrays.copyOfRange(bytes, offset, offset + length));
    }
  }

  @Override
  public void flush() throws IOException {
    target.flush();
  }

  /** Runs the check on the bytes written so far, unless the heap is too small for it. */
  void verifyWith(Check check) throws IOException {
    try {
      reserve.require();
      check.verify(replay(), reserve);
    } catch (IOException | OutOfMemoryError e) {
      if (!isOutOfMemory(e)) {
        throw e;
      }
      chunks.clear();
      LOG.warn(
          null,
          "the heap is too small to check that a snapshot restores the state, so it is kept"
              + " unchecked; raise -Xmx to leave room for another copy of the state");
    }
  }

  /** Jackson wraps whatever a constructor or a setter throws. */
  private static boolean isOutOfMemory(Throwable failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      if (at instanceof OutOfMemoryError) {
        return true;
      }
    }
    return false;
  }

  /** Returns the bytes written so far, and releases each chunk after it has been read. */
  @SuppressWarnings("JdkObsolete") // SequenceInputStream requires an Enumeration.
  private InputStream replay() {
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
