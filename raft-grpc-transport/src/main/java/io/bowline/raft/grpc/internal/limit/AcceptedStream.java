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

  public final AcceptedConnection visit;
  final int id;
  public final Caller caller;
  private final long openedNanos = System.nanoTime();
  private Consumer<String> ending = reason -> {};
  private long received;
  private long kept;
  private boolean released;

  AcceptedStream(AcceptedConnection visit, int id, Caller caller) {
    this.visit = visit;
    this.id = id;
    this.caller = caller;
  }

  long ageNanos() {
    return System.nanoTime() - openedNanos;
  }

  /** Sets the callback that closes the stream gracefully with a reason. */
  public void endsBy(Consumer<String> withReason) {
    ending = withReason;
  }

  void end(String reason) {
    ending.accept(reason);
  }

  /**
   * Records the stream's hello. Returns false if the connection limit has closed the connection.
   */
  public boolean greeted() {
    return visit.greeted(this);
  }

  void received(long bytes) {
    if (!released) {
      received += bytes;
      visit.account().addReceived(bytes);
    }
  }

  /** Releases the bytes of a message that gRPC has delivered. */
  void taken(int length) {
    received(-(length + PREFIX_BYTES));
    visit.account().recordProgress();
  }

  /**
   * Sets how many bytes the service still retains for this stream, replacing the previous value.
   */
  public void keeps(long bytes) {
    if (bytes != kept) {
      received(bytes - kept);
      kept = bytes;
    }
  }

  void release() {
    received(-received);
    released = true;
  }
}
