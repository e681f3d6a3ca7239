package io.bowline.raft.runtime.request;

import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import org.jspecify.annotations.Nullable;

/// A read request in progress.
public abstract non-sealed class Query extends PendingRequest {
  private static final int OBJECT_BYTES = 64;

  /// The result of running a query, successful or not.
  ///
  /// @param delivery delivers the result to the caller
  /// @param bytes the size of the result, or 0 if unknown
  public record Answer(Runnable delivery, int bytes) {}

  public final ReadMode mode;
  private final int queryBytes;

  /// Whether this read belongs to a watch. Set before it is queued.
  public boolean isWatch;

  /// When the Raft stage passed this read to the apply stage.
  long queuedAtNanos;

  /// Creates a query that expires at the deadline, on the environment's clock. `replies` works as
  /// in [Proposal]. `queryBytes` is 0 if the size is unknown.
  protected Query(
      ReadMode mode, int queryBytes, long deadlineNanos, @Nullable ReplyBuffer replies) {
    super(deadlineNanos, replies);
    this.mode = mode;
    this.queryBytes = queryBytes;
  }

  @Override
  public final long heldBytes() {
    return (long) queryBytes + OBJECT_BYTES;
  }

  /// Queries the state machine on the apply stage, with entries up to `lastApplied` applied. A
  /// query with a [#view] runs on the `READ` executor instead. Must throw only fatal JVM errors.
  protected abstract Answer run(long lastApplied);

  /// False for a read with which the library checks its quorum.
  public boolean isFromClient() {
    return true;
  }

  /// Called on the apply stage before [#run], at the state that the query will see.
  protected void onStarted() {}

  /// The call that [#run] makes if the handler needs a point-in-time view, otherwise null.
  protected @Nullable ViewCall<?, ?> view() {
    return null;
  }

  /// Whether the caller has stopped waiting for a query that has started. Never reverts.
  protected boolean isAbandoned(long nowNanos) {
    return isCompleted();
  }

  /// Returns whether the query must still be run. A remote query cannot be refused once it has
  /// started, because its client would then run it again. The client enforces its own deadline.
  final boolean tryStart() {
    return replyBuffer != null ? tryComplete() : !isCompleted();
  }

  /// Returns the refusal for a query that missed its deadline: `NotYet` if the client required a
  /// log index that has not been applied yet, otherwise `TimedOut`.
  final Refusal timeoutRefusal(String reason, long lastApplied) {
    return mode instanceof ReadMode.AtLeast least && least.index() > lastApplied
        ? new Refusal.NotYet(least.index(), lastApplied)
        : new Refusal.TimedOut(reason);
  }

  /// Reports that the read was refused.
  protected abstract void refused(Refusal refusal);
}
