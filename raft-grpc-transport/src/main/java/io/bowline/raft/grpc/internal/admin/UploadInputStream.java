package io.bowline.raft.grpc.internal.admin;

import com.google.common.util.concurrent.Uninterruptibles;
import io.bowline.raft.grpc.proto.AdminRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * The parts behind an operator's request, as a stream for one thread. Each is asked for when the
 * one before is read.
 */
final class UploadInputStream extends InputStream {
  private final Runnable ask;
  private final BlockingQueue<Optional<byte[]>> messages = new LinkedBlockingQueue<>();
  private InputStream part = InputStream.nullInputStream();
  private volatile boolean isWhole;
  private boolean isOver;

  UploadInputStream(Runnable ask) {
    this.ask = ask;
  }

  void came(byte[] message) {
    messages.add(Optional.of(message));
  }

  /** The operator has sent all, or the call is over. */
  void end(boolean whole) {
    if (whole) {
      isWhole = true;
    }
    messages.add(Optional.empty());
  }

  @Override
  public int read() throws IOException {
    return hasMore() ? part.read() : -1;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    } // a part that is used up would say -1
    return hasMore() ? part.read(bytes, offset, length) : -1;
  }

  private boolean hasMore() throws IOException {
    while (!isOver && part.available() == 0) {
      ask.run();
      Optional<byte[]> next = Uninterruptibles.takeUninterruptibly(messages);
      isOver = next.isEmpty();
      if (!isOver) {
        part = AdminRequest.parseFrom(next.get()).getPart().newInput();
      }
    }
    if (isOver && !isWhole) {
      throw new IOException("the operator's stream has ended before the backup");
    }
    return !isOver;
  }
}
