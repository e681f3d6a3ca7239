package io.bowline.raft.client;

import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.ReadMode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Queues new requests and retries, and sends them in batches when a connection is writable. A
 * command gets its sequence number when it is first sent. Owned by the client loop.
 */
final class SendQueue {
  private static final int MAX_BATCH_REQUESTS = 1_024;
  private static final int MAX_BATCH_BYTES = 256 << 10;

  private static final long MIN_WAIT_NANOS = 1_000_000;

  private final ClientLimits limits;
  private final ClientCounters counters;

  /** Requests ready for the leader: queries, session opens, and commands with a sequence number. */
  private final ArrayDeque<PendingCall> ready = new ArrayDeque<>();

  /** Queries that any member can serve. They need not wait until the leader is found. */
  private final ArrayDeque<PendingCall> anyMemberQueries = new ArrayDeque<>();

  /**
   * Commands without a sequence number. They wait for a session to open, or for its oldest
   * unanswered command to complete.
   */
  private final ArrayDeque<PendingCall> unsequenced = new ArrayDeque<>();

  /** The batch that is being put together. */
  private final List<PendingCall> sending = new ArrayList<>();

  private final List<PendingCall> toRetry = new ArrayList<>();
  private final List<PendingCall> toRenumber = new ArrayList<>();
  private long now;

  SendQueue(ClientLimits limits, ClientCounters counters) {
    this.limits = limits;
    this.counters = counters;
  }

  void beginIteration(long nowNanos) {
    now = nowNanos;
  }

  void add(PendingCall call) {
    (call.kind == PendingCall.Kind.COMMAND ? unsequenced : readyFor(call)).add(call);
  }

  private ArrayDeque<PendingCall> readyFor(PendingCall call) {
    return call.needsLeader() ? ready : anyMemberQueries;
  }

  void addFirst(PendingCall call) {
    ready.addFirst(call);
  }

  boolean needsSession() {
    return !unsequenced.isEmpty();
  }

  void clear() {
    ready.clear();
    anyMemberQueries.clear();
    unsequenced.clear();
    sending.clear();
    toRetry.clear();
    toRenumber.clear();
  }

  /** Drops completed calls, so that timed-out calls do not accumulate while there is no leader. */
  void trim() {
    trim(unsequenced);
    trim(ready);
    trim(anyMemberQueries);
  }

  private static void trim(ArrayDeque<PendingCall> queue) {
    for (PendingCall head = queue.peek(); head != null && head.isCompleted(); head = queue.peek()) {
      queue.poll();
    }
  }

  /**
   * Sends as much as the connection accepts, but only one leader-only request until the node proves
   * to be the leader.
   */
  void sendOver(NodeConnection link, @Nullable ClientSession session) {
    while (link.writable && fillBatch(link, session)) {
      sendBatch(link);
    }
  }

  /** Sends one call ahead of all others. */
  void sendNow(NodeConnection link, PendingCall call) {
    sending.add(call);
    sendBatch(link);
  }

  /**
   * Sends the handshake, which asks for the node's bootstrap ID. It is never batched or retried on
   * another connection.
   */
  void sendHandshake(NodeConnection link, PendingCall handshake, @Nullable FoundingId pinned) {
    link.startReplyTimer(now);
    handshake.link = link;
    handshake.requestId = link.inFlight.add(handshake);
    handshake.sentNanos = now;
    if (link.send(
        List.of(
            new ClientRequest.Greet(
                handshake.requestId, limits.group(), limits.timeoutNanos(), pinned)))) {
      link.handshake = handshake;
    } else {
      link.writable = false;
      link.inFlight.remove(handshake.requestId);
    }
  }

  /** Takes the next batch off the queues; false if there is none. */
  private boolean fillBatch(NodeConnection link, @Nullable ClientSession session) {
    int maxRequests = MAX_BATCH_REQUESTS;
    if (link.probing) {
      maxRequests = link.inFlight.get(link.leaderRequest) == null ? 1 : 0;
    }
    int bytes = 0;
    while (sending.size() < maxRequests && bytes < MAX_BATCH_BYTES) {
      PendingCall call = ready.poll();
      if (call == null && session != null && session.hasWindowCapacity()) {
        call = unsequenced.poll();
        if (call != null && !call.isCompleted()) {
          session.assignSequence(call);
        }
      }
      if (call == null) {
        break;
      }
      // Skip a command that is moving to a new session, because it is also in the unsequenced
      // queue and will be sent from there.
      boolean renumbered = call.kind == PendingCall.Kind.COMMAND && call.session == null;
      if (!call.isCompleted() && !renumbered) {
        sending.add(call);
        bytes += call.payload.length();
      }
    }
    while (!anyMemberQueries.isEmpty()
        && sending.size() < MAX_BATCH_REQUESTS
        && bytes < MAX_BATCH_BYTES) {
      PendingCall call = anyMemberQueries.remove();
      if (!call.isCompleted()) {
        sending.add(call);
        bytes += call.payload.length();
      }
    }
    return !sending.isEmpty();
  }

  private void sendBatch(NodeConnection link) {
    link.startReplyTimer(now);
    List<ClientRequest> batch = new ArrayList<>(sending.size());
    int repeated = 0;
    for (PendingCall call : sending) {
      call.link = link;
      call.requestId = link.inFlight.add(call);
      call.sentNanos = now;
      if (call.needsLeader()) {
        link.leaderRequest = call.requestId;
      }
      batch.add(request(call));
      // Count before sending, because a transport that throws may already have transmitted.
      call.uncertainAttempts++;
      repeated += call.attempts > 0 ? 1 : 0;
    }
    if (link.send(batch)) {
      for (PendingCall call : sending) {
        call.attempts++;
      }
      counters.attempts.addAndGet(batch.size());
      counters.retries.addAndGet(repeated);
    } else {
      link.writable = false;
      for (PendingCall call : sending) {
        link.inFlight.remove(call.requestId);
        call.uncertainAttempts--;
        call.link = null;
      }
      toRetry.addAll(sending);
      enqueueRetries();
    }
    sending.clear();
  }

  private ClientRequest request(PendingCall call) {
    long left = call.isInternal() ? limits.timeoutNanos() : call.deadlineNanos - now;
    GroupId group = limits.group();
    ClientSession session = call.session;
    if (session == null) {
      return call.kind == PendingCall.Kind.QUERY
          ? new ClientRequest.Query(
              call.requestId, group, waitNanos(call, left), call.payload, call.mode)
          : new ClientRequest.OpenSession(
              call.requestId, group, left, Objects.requireNonNull(call.newSessionKey));
    }
    return call.kind == PendingCall.Kind.COMMAND
        ? new ClientRequest.Command(
            call.requestId, group, left, session.header(call), call.payload, call.trace)
        : new ClientRequest.CloseSession(call.requestId, group, left, session.closingHeader());
  }

  /**
   * Returns how long the node may hold a query. An {@code AtLeast} query gets a shorter time, so
   * that the node replies {@code NotYet} before it seems unresponsive and while another node can
   * still be tried.
   */
  private long waitNanos(PendingCall query, long leftNanos) {
    if (!(query.mode instanceof ReadMode.AtLeast)) {
      return leftNanos;
    }
    return Math.min(Math.max(leftNanos / 2, MIN_WAIT_NANOS), limits.attemptTimeoutNanos() / 2);
  }

  /** Requeues all unanswered requests of a connection that the client is leaving. */
  void retryAll(NodeConnection link) {
    CallRingBuffer inFlight = link.inFlight;
    for (long id = inFlight.lowest(); id < inFlight.next(); id++) {
      PendingCall call = inFlight.get(id);
      if (call != null) {
        markForRetry(call, link, id);
      }
    }
    enqueueRetries();
  }

  /** Requeues overdue requests on a connection that is otherwise responsive. */
  void retryOverdue(NodeConnection link) {
    CallRingBuffer inFlight = link.inFlight;
    for (PendingCall oldest = inFlight.get(inFlight.lowest());
        oldest != null
            && (oldest.isCompleted()
                || oldest.retryAtNanos(limits.attemptTimeoutNanos()) - now <= 0);
        oldest = inFlight.get(inFlight.lowest())) {
      long id = inFlight.lowest();
      inFlight.remove(id);
      link.hasOverdueReply = true;
      markForRetry(oldest, link, id);
    }
    enqueueRetries();
  }

  /**
   * Marks a call for retry if this was its latest attempt. Otherwise a retry is already queued or
   * in flight.
   */
  void markForRetry(PendingCall call, NodeConnection link, long id) {
    if (call.kind == PendingCall.Kind.HANDSHAKE) {
      link.handshake = null;
    } else if (!call.isCompleted() && call.link == link && call.requestId == id) {
      call.link = null;
      toRetry.add(call);
    }
  }

  /**
   * Moves a command to a new session. Requires that it can never be applied under its old sequence
   * number.
   */
  void renumber(PendingCall call) {
    call.session = null;
    call.sequence = 0;
    call.link = null;
    toRenumber.add(call);
  }

  /**
   * Queues the marked retries, in order, ahead of new requests. A session open goes last: a full
   * session table may refuse it for a long time, and it would block queries while only one request
   * at a time is allowed.
   */
  void enqueueRetries() {
    for (int i = toRetry.size() - 1; i >= 0; i--) {
      PendingCall call = toRetry.get(i);
      if (call.kind == PendingCall.Kind.OPEN_SESSION) {
        ready.addLast(call);
      } else {
        readyFor(call).addFirst(call);
      }
    }
    toRetry.clear();
    for (int i = toRenumber.size() - 1; i >= 0; i--) {
      unsequenced.addFirst(toRenumber.get(i));
    }
    toRenumber.clear();
  }
}
