package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.net.SlowMessageTracer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One stream or lane of an [AcceptedConnection]: its authenticated caller and the received bytes
/// charged to it. Confined to the connection's event loop.
public final class AcceptedStream {
  /// Size of gRPC's message prefix: the compression flag and the length.
  private static final int PREFIX_BYTES = 5;

  /// The ID of a lane that counts against the stream limits, but has no HTTP/2 stream of its own.
  static final int ADDITIONAL_LANE = -1;

  public final AcceptedConnection connection;
  final int id;
  public final Caller caller;
  private final long openedNanos = System.nanoTime();
  private Consumer<String> closeHandler = _ -> {};
  private @Nullable SlowMessageTracer slowMessages;
  private long received;
  private long retainedBytes;
  private boolean released;
  private boolean isWidened;

  AcceptedStream(AcceptedConnection connection, int id, Caller caller) {
    this.connection = connection;
    this.id = id;
    this.caller = caller;
  }

  /// Returns the first lane of this stream, which uses the stream's caller and its place in the
  /// budget.
  public AcceptedStream openFirstLane() {
    return new AcceptedStream(connection, id, caller);
  }

  /// Releases the resources of a lane. Call it once.
  public void closeLane() {
    release();
    if (id == ADDITIONAL_LANE) {
      connection.removeStream();
    }
  }

  long ageNanos() {
    return System.nanoTime() - openedNanos;
  }

  /// Sets the callback that closes the stream gracefully with a reason.
  public void setCloseHandler(Consumer<String> handler) {
    closeHandler = handler;
  }

  /// Sets a callback that runs repeatedly while one message is arriving slowly.
  public void setSlowMessageHandler(Runnable handler) {
    slowMessages = new SlowMessageTracer(handler);
  }

  void onDataFrame(int length) {
    addReceived(length);
    if (slowMessages != null) {
      slowMessages.inboundWireSize(length);
    }
  }

  void end(String reason) {
    closeHandler.accept(reason);
  }

  /// Records that the stream's first message, which identifies the caller, has arrived. Returns
  /// false if the connection was closed because the host has too many.
  public boolean onHello() {
    return connection.onHello(this);
  }

  /// Raises the stream's HTTP/2 receive window, once. gRPC's own tuning would take 80 round trips
  /// to reach its limit of 8 MiB. gRPC refills a window when half is used, so the caller can keep
  /// at least half of it in flight. Received bytes count against the pool whatever the window.
  public void widenWindow(int bytes) {
    if (!isWidened) {
      isWidened = true;
      connection.socket.widenWindow(id, bytes);
    }
  }

  /// Charges received bytes to the connection's memory budget. A negative count releases them.
  public void addReceived(long bytes) {
    if (!released) {
      received += bytes;
      connection.account().addReceived(bytes);
    }
  }

  /// Stops counting a message against the connection's memory budget, because gRPC has delivered it
  /// to the service.
  void onDelivered(int length) {
    addReceived(-(length + PREFIX_BYTES));
    connection.account().recordProgress();
    if (slowMessages != null) {
      slowMessages.inboundMessageRead(0, length, length);
    }
  }

  /// Sets how much memory the service still holds for messages from this stream, so that it counts
  /// against the connection's memory budget. Replaces the previous value.
  public void setRetainedBytes(long bytes) {
    if (bytes != retainedBytes) {
      addReceived(bytes - retainedBytes);
      retainedBytes = bytes;
    }
  }

  void release() {
    addReceived(-received);
    released = true;
  }
}
