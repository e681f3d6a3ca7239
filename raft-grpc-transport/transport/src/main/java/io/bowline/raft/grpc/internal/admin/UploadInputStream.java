package io.bowline.raft.grpc.internal.admin;

import com.google.common.util.concurrent.Uninterruptibles;
import io.bowline.raft.grpc.proto.AdminRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/// Exposes the backup chunks that follow a restore request as a blocking stream for one reader. It
/// requests the next chunk from gRPC only after the previous one is consumed.
final class UploadInputStream extends InputStream {
  private final Runnable requestNext;
  private final BlockingQueue<Optional<byte[]>> messages = new LinkedBlockingQueue<>();
  private InputStream chunk = InputStream.nullInputStream();
  private volatile boolean uploadComplete;
  private boolean endOfInput;

  UploadInputStream(Runnable requestNext) {
    this.requestNext = requestNext;
  }

  void onMessage(byte[] message) {
    messages.add(Optional.of(message));
  }

  /// Signals the end of input: either the upload is complete, or the call has ended.
  void end(boolean complete) {
    if (complete) {
      uploadComplete = true;
    }
    messages.add(Optional.empty());
  }

  @Override
  public int read() throws IOException {
    return hasMore() ? chunk.read() : -1;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    // InputStream requires 0 for an empty read, but an exhausted chunk would return -1.
    if (length == 0) {
      return 0;
    }
    return hasMore() ? chunk.read(bytes, offset, length) : -1;
  }

  private boolean hasMore() throws IOException {
    while (!endOfInput && chunk.available() == 0) {
      requestNext.run();
      Optional<byte[]> next = Uninterruptibles.takeUninterruptibly(messages);
      endOfInput = next.isEmpty();
      if (!endOfInput) {
        chunk = AdminRequest.parseFrom(next.get()).getPart().newInput();
      }
    }
    if (endOfInput && !uploadComplete) {
      throw new IOException("the upload ended before the backup was complete");
    }
    return !endOfInput;
  }
}
