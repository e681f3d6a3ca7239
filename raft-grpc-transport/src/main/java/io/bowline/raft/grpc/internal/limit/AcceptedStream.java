package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.Caller;
import java.util.function.Consumer;

/**
 * One stream of an {@link AcceptedConnection}: its authenticated caller and the received bytes
 * charged to it. Confined to the connection's event loop.
 */
public final class AcceptedStream {
  /** Size of gRPC's message prefix: the compression flag and the length. */
  private static final int PREFIX_BYTES = 5;

  public final AcceptedConnection connection;
  final int id;
  public final Caller caller;
  private final long openedNanos = System.nanoTime();
  private Consumer<String> closeHandler = reason -> {};
  private long received;
  private long retainedBytes;
  private boolean released;

  AcceptedStream(AcceptedConnection connection, int id, Caller caller) {
    this.connection = connection;
    this.id = id;
    this.caller = caller;
  }

  long ageNanos() {
    return System.nanoTime() - openedNanos;
  }

  /** Sets the callback that closes the stream gracefully with a reason. */
  public void setCloseHandler(Consumer<String> handler) {
    closeHandler = handler;
  }

  void end(String reason) {
    closeHandler.accept(reason);
  }

  /**
   * Records the stream's hello. Returns false if the connection limit has closed the connection.
   */
  public boolean onHello() {
    return connection.onHello(this);
  }

  void addReceived(long bytes) {
    if (!released) {
      received += bytes;
      connection.account().addReceived(bytes);
    }
  }

  /** Releases the bytes of a message that gRPC has delivered. */
  void onDelivered(int length) {
    addReceived(-(length + PREFIX_BYTES));
    connection.account().recordProgress();
  }

  /**
   * Sets how many bytes the service still retains for this stream, replacing the previous value.
   */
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
