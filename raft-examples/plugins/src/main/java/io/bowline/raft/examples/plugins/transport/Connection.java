package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.grpc.WireCodec;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends and receives frames on one stream. One thread calls [#read], and another runs
/// [#writeQueuedFrames]. Any thread may queue frames or close the connection, and never blocks.
///
/// 1. **Open.** Each end pings once per [#tick], so that a dead end is noticed.
/// 2. **Closing.** The queued frames and a `CLOSE` frame are still written. The stream stays open
///    until the other end has read them, because closing it could discard them.
/// 3. **Closed.** The stream is closed.
final class Connection {
  /// [#offer] accepts frames until this many bytes are queued.
  static final int QUEUE_BYTES = 16 << 20;

  /// The connection is closed after this many ticks without a byte from the other end.
  static final int MAX_SILENT_TICKS = 10;

  /// [#add] closes the connection once this many bytes are queued.
  private static final long MAX_QUEUE_BYTES = 2L * WireCodec.MAX_BYTES;

  private static final int MAX_CLOSING_TICKS = 2;
  private static final int FRAME_OVERHEAD_BYTES = 64;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  private enum State {
    OPEN,
    CLOSING,
    CLOSED
  }

  private final Network.Stream stream;
  private final WarningLog warnings;
  private final Executor closer;
  private final DataInputStream in;
  private final AtomicInteger silentTicks = new AtomicInteger();
  private volatile Runnable onWritable = () -> {};

  // Guarded by this.
  private final ArrayDeque<Frame> queue = new ArrayDeque<>();
  private long queuedBytes;
  private boolean hasRejectedOffer;
  private State state = State.OPEN;
  private String closeReason = "";
  private int closingTicks;

  Connection(Network.Stream stream, WarningLog warnings, Executor closer) {
    this.stream = stream;
    this.warnings = warnings;
    this.closer = closer;
    this.in = new DataInputStream(new BufferedInputStream(new StreamInput(), BUFFER_BYTES));
  }

  String remote() {
    return stream.remote();
  }

  synchronized boolean isOpen() {
    return state == State.OPEN;
  }

  synchronized long queuedBytes() {
    return queuedBytes;
  }

  /// Sets the action that runs when the queue has emptied after [#offer] found it full.
  void onWritable(Runnable action) {
    onWritable = action;
  }

  /// Queues all the frames, or none if the queue is full or the connection is not open.
  synchronized boolean offer(List<Frame> frames) {
    if (state != State.OPEN || queuedBytes >= QUEUE_BYTES) {
      hasRejectedOffer = true;
      return false;
    }
    frames.forEach(this::enqueue);
    return true;
  }

  /// Queues a frame that may be lost only together with the connection.
  synchronized void add(Frame frame) {
    if (state == State.OPEN && queuedBytes >= MAX_QUEUE_BYTES) {
      fail("the other end has left " + queuedBytes + " bytes unread");
    } else if (state == State.OPEN) {
      enqueue(frame);
    }
  }

  private void enqueue(Frame frame) {
    queue.add(frame);
    queuedBytes += FRAME_OVERHEAD_BYTES + frame.body.length;
    notifyAll();
  }

  /// Writes frames until the connection is closed.
  void writeQueuedFrames() {
    DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(new StreamOutput(), BUFFER_BYTES));
    try {
      for (Frame frame = take(); frame != null; frame = take()) {
        out.writeByte(frame.type.code);
        out.writeInt(frame.body.length);
        out.write(frame.body);
        if (queuedBytes() == 0) {
          out.flush();
          if (clearRejectedOffer()) {
            onWritable.run();
          }
        }
      }
    } catch (IOException | InterruptedException e) {
      abort("cannot write: " + e);
    }
  }

  private synchronized @Nullable Frame take() throws InterruptedException {
    while (queue.isEmpty() && state != State.CLOSED) {
      wait();
    }
    Frame frame = queue.poll();
    if (frame != null) {
      queuedBytes -= FRAME_OVERHEAD_BYTES + frame.body.length;
    }
    return frame;
  }

  private synchronized boolean clearRejectedOffer() {
    boolean wasRejected = hasRejectedOffer && state == State.OPEN;
    hasRejectedOffer = false;
    return wasRejected;
  }

  /// Waits for the next frame other than a ping.
  ///
  /// @throws IOException if the connection is no longer open, or the frame is malformed
  Frame read(int maxBodyBytes) throws IOException {
    while (isOpen()) {
      Frame frame = readFrame(maxBodyBytes);
      if (frame.type == Frame.Type.CLOSE) {
        if (frame.body.length > 0) {
          warnings.warn("the other end closed a connection", remote(), frame.text());
        }
        abort(frame.body.length > 0 ? frame.text() : "closed by the other end");
      } else if (frame.type != Frame.Type.PING && isOpen()) {
        return frame;
      }
    }
    throw new EOFException(closeReason());
  }

  private Frame readFrame(int maxBodyBytes) throws IOException {
    int code = in.readUnsignedByte();
    int length = in.readInt();
    Frame.Type type = Frame.Type.of(code);
    if (type == null || length < 0 || length > maxBodyBytes) {
      throw new IOException(
          "invalid frame (type=%d, length=%d, limit=%d): check that both ends use this transport"
              .formatted(code, length, maxBodyBytes));
    }
    // readNBytes allocates as the bytes arrive, so a false length costs no memory.
    return new Frame(type, in.readNBytes(length));
  }

  /// Pings the other end, and enforces the timeouts. Called once a second.
  synchronized void tick() {
    if (state == State.CLOSING && ++closingTicks >= MAX_CLOSING_TICKS) {
      abort(closeReason);
    } else if (silentTicks.incrementAndGet() > MAX_SILENT_TICKS) {
      fail("nothing has arrived for " + MAX_SILENT_TICKS + " s");
    } else if (queue.isEmpty()) {
      add(new Frame(Frame.Type.PING, ""));
    }
  }

  /// Closes the connection after the queued frames.
  synchronized void close() {
    startClosing("", "closed by this end");
  }

  /// Like [#close], and both ends log the reason. Does nothing unless it is open.
  synchronized void fail(String reason) {
    if (state == State.OPEN) {
      warnings.warn("closing a connection", remote(), reason);
      startClosing(reason, reason);
    }
  }

  private void startClosing(String error, String reason) {
    if (state == State.OPEN) {
      enqueue(new Frame(Frame.Type.CLOSE, error));
      state = State.CLOSING;
      closeReason = reason;
    }
  }

  /// Discards the input until the connection is closed. Called by the reading thread.
  void awaitClosed() {
    try {
      in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      LOG.debug("the connection to {} has ended: {}", remote(), closeReason());
    }
  }

  /// Discards the queued frames, and starts closing the stream.
  synchronized void abort(String reason) {
    if (state == State.CLOSED) {
      return;
    }
    if (state == State.OPEN) {
      closeReason = reason;
    }
    state = State.CLOSED;
    queue.clear();
    queuedBytes = 0;
    notifyAll();
    try {
      // Closing an SSLSocket waits for a blocked write, which must not stop the timer or a sender.
      closer.execute(this::closeStream);
    } catch (RejectedExecutionException | OutOfMemoryError _) {
      // No thread can be started.
      closeStream();
    }
  }

  private void closeStream() {
    try {
      stream.close();
    } catch (IOException e) {
      LOG.warn("cannot close the stream to {}", remote(), e);
    }
  }

  /// Returns why the connection is no longer open.
  synchronized String closeReason() {
    return closeReason;
  }

  /// Never returns -1: the end of the stream closes the connection, and throws.
  private final class StreamInput extends InputStream {
    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      try {
        int count = stream.read(bytes, offset, Math.min(length, BUFFER_BYTES));
        if (count < 0) {
          throw new EOFException("the stream has ended");
        }
        silentTicks.set(0);
        return count;
      } catch (IOException e) {
        abort(Objects.toString(e.getMessage(), e.toString()));
        throw e;
      }
    }

    @Override
    public int read() throws IOException {
      return Byte.toUnsignedInt(readNBytes(1)[0]);
    }
  }

  /// Writes in pieces, because a channel copies each write into a direct buffer that it keeps.
  private final class StreamOutput extends OutputStream {
    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; done += BUFFER_BYTES) {
        stream.write(bytes, offset + done, Math.min(BUFFER_BYTES, length - done));
      }
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }
  }
}
