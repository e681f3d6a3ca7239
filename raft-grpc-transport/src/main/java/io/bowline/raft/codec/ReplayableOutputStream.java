package io.bowline.raft.codec;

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
 * kept in chunks, because a snapshot may exceed the size limit of an array. Not thread-safe.
 */
final class ReplayableOutputStream extends OutputStream {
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
    chunks.add(Arrays.copyOfRange(bytes, offset, offset + length));
  }

  @Override
  public void flush() throws IOException {
    target.flush();
  }

  /** Returns the bytes written so far, and releases each chunk after it has been read. */
  @SuppressWarnings("JdkObsolete") // SequenceInputStream requires an Enumeration.
  InputStream replay() {
    return new SequenceInputStream(
        new Enumeration<InputStream>() {
          @Override
          public boolean hasMoreElements() {
            return !chunks.isEmpty();
          }

          @Override
          public InputStream nextElement() {
            return new ByteArrayInputStream(chunks.remove());
          }
        });
  }
}
