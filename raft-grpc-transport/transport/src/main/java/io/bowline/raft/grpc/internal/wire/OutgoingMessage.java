package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedOutputStream;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/// An outgoing message of known length that encodes itself directly into gRPC's socket buffer, so
/// that large arrays are copied only once.
public abstract class OutgoingMessage extends InputStream implements KnownLength, Drainable {
  private static final int BUFFER_BYTES = 4096;
  private static final int SMALL_BYTES = 128 << 10;

  /// Per-thread buffer for encoding small messages, the common case. It grows on demand, up to
  /// [#SMALL_BYTES]. Virtual threads have none, because any caller of a client may send its
  /// requests, and each of thousands would keep a buffer.
  private static final ThreadLocal<byte[]> SCRATCH = ThreadLocal.withInitial(() -> new byte[0]);

  private int remaining;
  private @Nullable ByteArrayInputStream bytes;

  OutgoingMessage(int byteLength) {
    this.remaining = byteLength;
  }

  /// Writes exactly the number of bytes that was passed to the constructor.
  abstract void encode(CodedOutputStream out) throws IOException;

  @Override
  public final int drainTo(OutputStream target) throws IOException {
    int byteLength = remaining;
    if (byteLength <= SMALL_BYTES && !Thread.currentThread().isVirtual()) {
      byte[] scratch = SCRATCH.get();
      if (scratch.length < byteLength) {
        scratch = new byte[Math.min(SMALL_BYTES, 2 * byteLength)];
        SCRATCH.set(scratch);
      }
      CodedOutputStream out = CodedOutputStream.newInstance(scratch, 0, byteLength);
      encode(out);
      out.checkNoSpaceLeft();
      target.write(scratch, 0, byteLength);
    } else {
      CodedOutputStream out =
          CodedOutputStream.newInstance(target, Math.min(byteLength, BUFFER_BYTES));
      encode(out);
      out.flush();
    }
    remaining = 0;
    return byteLength;
  }

  @Override
  public final int available() {
    return remaining;
  }

  /// Fallback for consumers that do not use [#drainTo], such as the in-process transport.
  @Override
  public final int read() throws IOException {
    int read = stream().read();
    remaining -= read < 0 ? 0 : 1;
    return read;
  }

  @Override
  public final int read(byte[] target, int offset, int length) throws IOException {
    int read = stream().read(target, offset, length);
    remaining -= Math.max(read, 0);
    return read;
  }

  /// Encodes the message into a new array. Nothing may have been read from it yet.
  public final byte[] toByteArray() throws IOException {
    byte[] array = new byte[remaining];
    CodedOutputStream out = CodedOutputStream.newInstance(array);
    encode(out);
    out.checkNoSpaceLeft();
    return array;
  }

  private ByteArrayInputStream stream() throws IOException {
    ByteArrayInputStream encoded = bytes;
    if (encoded == null) {
      encoded = new ByteArrayInputStream(toByteArray());
      bytes = encoded;
    }
    return encoded;
  }
}
