package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.Caller;
import java.util.function.Consumer;

/**
 * One stream of a {@link AcceptedConnection}: who speaks on it, and what it holds. The connection's
 * thread, where nothing else is said.
 */
public final class AcceptedStream {
  /** gRPC's flag and length before each message. */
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

  /** How its service ends it in order. */
  public void endsBy(Consumer<String> withReason) {
    ending = withReason;
  }

  void end(String reason) {
    ending.accept(reason);
  }

  /** False if the connection was closed for want of room. */
  public boolean greeted() {
    return visit.greeted(this);
  }

  void received(long bytes) {
    if (!released) {
      received += bytes;
      visit.account().addReceived(bytes);
    }
  }

  /** gRPC has handed over a message of that length. */
  void taken(int length) {
    received(-(length + PREFIX_BYTES));
    visit.account().recordProgress();
  }

  /** Its service keeps so much of what came, in place of what it said before. */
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
