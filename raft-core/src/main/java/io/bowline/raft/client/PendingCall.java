package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.TraceContext;
import org.jspecify.annotations.Nullable;

/** The state of a request until it has an outcome. The client loop owns all non-final fields. */
abstract class PendingCall implements ClientLoop.Event {
  enum Kind {
    COMMAND,
    QUERY,
    HANDSHAKE,
    OPEN_SESSION,
    CLOSE_SESSION
  }

  private static final int MAX_DOUBLINGS = 8;

  final Kind kind;
  final Payload payload;
  final long deadlineNanos;

  /**
   * The read mode of a query. Other calls use the default mode, because they also need the leader.
   */
  final ReadMode mode;

  /**
   * Whether a caller is blocked on this call. If so, the loop completes it without the callback
   * executor.
   */
  final boolean blocking;

  /** A command's session, assigned on its first attempt and reused by every retry (thesis §6.3). */
  @Nullable ClientSession session;

  long sequence;

  /** The key of the session that this call opens. Every retry uses the same key. */
  @Nullable SessionKey newSessionKey;

  /** Attempts sent and not definitely refused. If positive, the command may have been applied. */
  int uncertainAttempts;

  /** The connection of the latest attempt, or null while the call waits to be sent. */
  @Nullable NodeConnection link;

  long requestId;
  long sentNanos;

  /** Number of times that the call was sent. */
  int attempts;

  /** For an {@code AtLeast} query, the last refusal, which reports how far the node had applied. */
  Refusal.@Nullable NotYet notYet;

  /** The trace context of a traced command. Set before the call is posted to the loop. */
  @Nullable TraceContext trace;

  @Nullable Outcome<Payload> outcome;

  /** Neighbours in {@link CallDeadlineQueue}. */
  @Nullable PendingCall previous;

  @Nullable PendingCall next;

  PendingCall(Kind kind, ReadMode mode, Payload payload, long deadlineNanos, boolean blocking) {
    this.kind = kind;
    this.mode = mode;
    this.payload = payload;
    this.deadlineNanos = deadlineNanos;
    this.blocking = blocking;
  }

  @Override
  public void applyTo(RequestDispatcherSelector dispatchers) {
    dispatchers.of(this).accept(this);
  }

  /**
   * Whether only the leader can serve this call, so that a successful reply identifies the leader.
   */
  boolean needsLeader() {
    return mode.needsLeader();
  }

  /**
   * Returns when to resend this call to a node that is answering other requests. The delay doubles
   * with each attempt, because the request is more likely slow than lost.
   */
  long retryAtNanos(long attemptTimeoutNanos) {
    return sentNanos + (attemptTimeoutNanos << Math.min(attempts, MAX_DOUBLINGS));
  }

  /** Whether the client issued this call itself. Such a call has no deadline and no caller. */
  boolean isInternal() {
    return false;
  }

  boolean isCompleted() {
    return outcome != null;
  }

  boolean mayHaveBeenApplied() {
    return kind == Kind.COMMAND && uncertainAttempts > 0;
  }

  /** Passes the outcome to the caller. Called once, never in the middle of dispatching. */
  abstract void deliver(Outcome<Payload> result);
}
