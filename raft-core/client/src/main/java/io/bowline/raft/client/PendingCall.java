package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.protocol.SessionHeader;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The state of a request until it has an outcome. The client loop owns all non-final fields.
///
/// The transport delivers each attempt at most once. An attempt is uncertain from when it is sent
/// until it is definitely refused; a missing reply is never treated as a refusal. A failed command
/// completes as `Unknown` if any attempt is uncertain, otherwise as `NotCommitted`.
abstract class PendingCall {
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

  /// Whether the caller's thread is blocked waiting for this call. Such a call has no callbacks, so
  /// the client's event loop wakes that thread, which decodes the reply itself.
  final boolean blocking;

  /// The read mode of a query's next attempt. Other calls use the default mode, because they also
  /// need the leader.
  private ReadMode mode;

  /// A command's session, assigned on its first attempt and kept while any attempt is uncertain
  /// (thesis §6.3).
  private @Nullable ClientSession session;

  private long sequence;

  /// How many earlier commands of the session the latest attempt left unacknowledged.
  private long sentAhead;

  private int attempts;

  /// Attempts sent and not definitely refused. If positive, the command may have been applied.
  private int uncertainAttempts;

  /// The connection's buffer that holds the latest attempt, or null while the call is queued.
  private @Nullable RingBuffer<PendingCall> sentOn;

  private long requestId;
  private long sentNanos;

  /// For a query that needs the node to have applied a minimum index (`AtLeast`), the latest
  /// refusal from a node that had not reached it. It becomes the outcome if the query times out.
  private Refusal.@Nullable NotYet notYet;

  private @Nullable Outcome<Payload> outcome;

  /// When the outcome was queued for delivery.
  private long endedNanos;

  /// Neighbours in [DeadlineQueue].
  private @Nullable PendingCall previous;

  private @Nullable PendingCall next;

  PendingCall(Kind kind, ReadMode mode, Payload payload, long deadlineNanos, boolean blocking) {
    this.kind = kind;
    this.mode = mode;
    this.payload = payload;
    this.deadlineNanos = deadlineNanos;
    this.blocking = blocking;
  }

  ReadMode mode() {
    return mode;
  }

  /// Whether only the leader can serve this call, so that a successful reply identifies the leader.
  boolean needsLeader() {
    return mode.needsLeader();
  }

  void allowAnyMember() {
    mode = ReadMode.anyMember();
  }

  /// Whether this is a handshake or session request that the client library issued itself. Such a
  /// call has no deadline, and no application code waits for it.
  boolean isInternal() {
    return kind != Kind.COMMAND && kind != Kind.QUERY;
  }

  /// Whether this is one read of a watch, which does not count against the in-flight limits.
  boolean isWatchRead() {
    return false;
  }

  /// Returns the trace context of a traced command, or null.
  @Nullable TraceContext trace() {
    return null;
  }

  // ---- a command's sequence number

  @Nullable ClientSession session() {
    return session;
  }

  void joinSession(ClientSession open) {
    session = open;
    sequence = open.add(payload);
  }

  /// Returns the session header for a new attempt.
  SessionHeader nextHeader() {
    SessionHeader header = Objects.requireNonNull(session).header(sequence);
    sentAhead = sequence - header.lowestWanted();
    return header;
  }

  long sentAhead() {
    return sentAhead;
  }

  boolean isNewestOfSession() {
    return session != null && session.isNewest(sequence);
  }

  /// Gives up the sequence number, so that the group may discard its cached reply.
  void releaseSequence() {
    if (session != null) {
      session.remove(sequence, outcome);
    }
  }

  /// Ends the latest attempt and detaches the command from its session. No earlier attempt may be
  /// uncertain, or a new sequence number could apply the command twice.
  void leaveSession() {
    releaseSequence();
    session = null;
    stopWaiting();
  }

  // ---- attempts

  /// Records where the latest attempt waits for its reply, and since when.
  void startWaiting(RingBuffer<PendingCall> inFlight, long id, long nowNanos) {
    sentOn = inFlight;
    requestId = id;
    sentNanos = nowNanos;
  }

  void stopWaiting() {
    sentOn = null;
  }

  /// Waits for the latest attempt again if the buffer still holds it, and returns whether it does.
  @SuppressWarnings("ReferenceEquality") // compares identities
  boolean resumeWaiting(RingBuffer<PendingCall> inFlight) {
    boolean isThere = inFlight.get(requestId) == this;
    if (isThere) {
      sentOn = inFlight;
    }
    return isThere;
  }

  /// Whether the call has no outcome yet and the given request is its latest attempt.
  boolean isAwaiting(RingBuffer<PendingCall> inFlight, long id) {
    return !isCompleted() && sentOn == inFlight && requestId == id;
  }

  long requestId() {
    return requestId;
  }

  /// Counts an attempt before it is sent, because a transport may transmit it and then throw.
  void beginAttempt() {
    attempts++;
    uncertainAttempts++;
  }

  /// Takes back an attempt that the transport did not accept.
  void cancelAttempt() {
    attempts--;
    uncertainAttempts--;
    stopWaiting();
  }

  void onRefused(Refusal refusal) {
    uncertainAttempts--;
    if (refusal instanceof Refusal.NotYet lagging) {
      notYet = lagging;
    }
  }

  boolean wasSent() {
    return attempts > 0;
  }

  boolean mayHaveBeenApplied() {
    return kind == Kind.COMMAND && uncertainAttempts > 0;
  }

  /// Returns when to resend this call if it stays unanswered although the node answers other
  /// requests. The delay doubles with each attempt, because the request is more likely slow than
  /// lost.
  long retryAtNanos(long attemptTimeoutNanos) {
    return sentNanos + (attemptTimeoutNanos << Math.min(attempts, MAX_DOUBLINGS));
  }

  Refusal.@Nullable NotYet notYet() {
    return notYet;
  }

  // ---- the outcome

  void complete(Outcome<Payload> result) {
    outcome = result;
  }

  @Nullable Outcome<Payload> outcome() {
    return outcome;
  }

  boolean isCompleted() {
    return outcome != null;
  }

  void onQueuedForDelivery(long nowNanos) {
    endedNanos = nowNanos;
  }

  long endedNanos() {
    return endedNanos;
  }

  /// Whether the caller's future is complete. Thread-safe.
  boolean isDelivered() {
    return false;
  }

  /// Returns the outcome of a call that may have been executed but has no usable reply. A command
  /// is `Unknown`, because a refusal would invite a retry. A query has no effect, so it is refused.
  <R> Outcome<R> withoutReply(Refusal forQuery, String forCommand) {
    return kind == Kind.COMMAND
        ? new Outcome.Unknown<>(forCommand)
        : new Outcome.NotCommitted<>(forQuery, null);
  }

  /// Passes the outcome to the caller, unless it already has one. Runs application code, except for
  /// a [#blocking] call.
  abstract void deliver(Outcome<Payload> result);

  /// Keeps a client's pending calls in deadline order, so that the next one to time out is first.
  /// All calls have the same timeout, so new calls are simply appended. The list pointers are
  /// stored in the calls, which makes removal O(1).
  static final class DeadlineQueue {
    private @Nullable PendingCall first;
    private @Nullable PendingCall last;

    @Nullable PendingCall first() {
      return first;
    }

    void add(PendingCall call) {
      PendingCall before = last;
      call.previous = before;
      if (before == null) {
        first = call;
      } else {
        before.next = call;
      }
      last = call;
    }

    void remove(PendingCall call) {
      PendingCall before = call.previous;
      PendingCall after = call.next;
      if (before == null) {
        first = after;
      } else {
        before.next = after;
      }
      if (after == null) {
        last = before;
      } else {
        after.previous = before;
      }
      call.previous = null;
      call.next = null;
    }
  }
}
