package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.TraceContext;
import org.jspecify.annotations.Nullable;

/** One request until it has an outcome; all but the final fields belong to the loop. */
abstract class PendingCall implements ClientLoop.Event {
  /** The kinds of calls. */
  enum Kind {
    COMMAND,
    QUERY,
    GREET,
    OPEN_SESSION,
    CLOSE_SESSION
  }

  private static final int MOST_DOUBLINGS = 8;

  final Kind kind;
  final Payload payload;
  final long deadlineNanos;

  /** Of a query; all other calls need the leader, as the default mode does. */
  final ReadMode mode;

  /** Somebody waits for it in a blocking call: completed by the loop, not by the executor. */
  final boolean waitedFor;

  /** A command's own, from its first attempt on; every retry has the same (thesis §6.3). */
  @Nullable ClientSession session;

  long sequence;

  /** Of the opening of a session: what names it beside its index, the same in all retries. */
  @Nullable SessionKey opens;

  /** Attempts that were sent and not certainly refused: with any, it may have been applied. */
  int uncertain;

  /** Its latest attempt: where, under which id, when; no link while it waits to be sent. */
  @Nullable NodeConnection link;

  long linkId;
  long sentNanos;

  /** How often it was sent. */
  int attempts;

  /** Of a query for at least an index: how far the node was that has answered last. */
  Refusal.@Nullable NotYet notYet;

  /** Of a command that is traced; set before the loop sees it. */
  @Nullable TraceContext trace;

  @Nullable Outcome<Payload> outcome;

  /** Neighbours in {@link CallDeadlineQueue}. */
  @Nullable PendingCall previous;

  @Nullable PendingCall next;

  PendingCall(Kind kind, ReadMode mode, Payload payload, long deadlineNanos, boolean waitedFor) {
    this.kind = kind;
    this.mode = mode;
    this.payload = payload;
    this.deadlineNanos = deadlineNanos;
    this.waitedFor = waitedFor;
  }

  @Override
  public void happen(DispatcherSelector conversations) {
    conversations.of(this).accept(this);
  }

  /** Only a leader answers it, so its answer shows who leads. */
  boolean needsLeader() {
    return mode.needsLeader();
  }

  /**
   * When to ask the same node again, though it answers others: it is more likely slow than
   * forgetful, so each time takes twice as long as the one before.
   */
  long repeatAtNanos(long attemptTimeoutNanos) {
    return sentNanos + (attemptTimeoutNanos << Math.min(attempts, MOST_DOUBLINGS));
  }

  /** Asked by the client itself: no deadline, no caller. */
  boolean isOwn() {
    return false;
  }

  boolean ended() {
    return outcome != null;
  }

  boolean mayHaveBeenApplied() {
    return kind == Kind.COMMAND && uncertain > 0;
  }

  /** Hands the outcome to the caller; called once, outside the loop's own work. */
  abstract void deliver(Outcome<Payload> ending);
}
