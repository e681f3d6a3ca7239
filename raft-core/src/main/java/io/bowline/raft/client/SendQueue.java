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

  private static final long SHORTEST_WAIT_NANOS = 1_000_000;

  private final ClientLimits limits;
  private final ClientCounters counters;

  /** Requests ready for the leader: queries, session opens, and commands with a sequence number. */
  private final ArrayDeque<PendingCall> ready = new ArrayDeque<>();

  /** Queries that any member can serve. They need not wait until the leader is found. */
  private final ArrayDeque<PendingCall> anywhere = new ArrayDeque<>();

  /** Commands without a sequence number, waiting for a session or for capacity in its window. */
  private final ArrayDeque<PendingCall> fresh = new ArrayDeque<>();

  /** The batch that is being put together. */
  private final List<PendingCall> sending = new ArrayList<>();

  private final List<PendingCall> toRepeat = new ArrayList<>();
  private final List<PendingCall> toRenumber = new ArrayList<>();
  private long now;

  SendQueue(ClientLimits limits, ClientCounters counters) {
    this.limits = limits;
    this.counters = counters;
  }

  void begin(long nowNanos) {
    now = nowNanos;
  }

  void add(PendingCall call) {
    (call.kind == PendingCall.Kind.COMMAND ? fresh : readyFor(call)).add(call);
  }

  private ArrayDeque<PendingCall> readyFor(PendingCall call) {
    return call.needsLeader() ? ready : anywhere;
  }

  void addFirst(PendingCall call) {
    ready.addFirst(call);
  }

  boolean needsSession() {
    return !fresh.isEmpty();
  }

  void clear() {
    ready.clear();
    anywhere.clear();
    fresh.clear();
    sending.clear();
    toRepeat.clear();
    toRenumber.clear();
  }

  /** Drops completed calls, so that timed-out calls do not accumulate while there is no leader. */
  void trim() {
    trim(fresh);
    trim(ready);
    trim(anywhere);
  }

  private static void trim(ArrayDeque<PendingCall> queue) {
    for (PendingCall head = queue.peek(); head != null && head.ended(); head = queue.peek()) {
      queue.poll();
    }
  }

  /**
   * Sends as much as the connection accepts, but only one leader-only request until the node proves
   * to be the leader.
   */
  void sendOver(NodeConnection link, @Nullable ClientSession numbering) {
    while (link.writable && gather(link, numbering)) {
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
  void greet(NodeConnection link, PendingCall greeting, @Nullable FoundingId pinned) {
    link.asks(now);
    greeting.link = link;
    greeting.linkId = link.inFlight.add(greeting);
    greeting.sentNanos = now;
    if (link.send(
        List.of(
            new ClientRequest.Greet(
                greeting.linkId, limits.group(), limits.timeoutNanos(), pinned)))) {
      link.greeting = greeting;
    } else {
      link.writable = false;
      link.inFlight.remove(greeting.linkId);
    }
  }

  /** Takes the next batch off the queues; false if there is none. */
  private boolean gather(NodeConnection link, @Nullable ClientSession numbering) {
    int most = MAX_BATCH_REQUESTS;
    if (link.probing) {
      most = link.inFlight.get(link.leaderRequest) == null ? 1 : 0;
    }
    int bytes = 0;
    while (sending.size() < most && bytes < MAX_BATCH_BYTES) {
      PendingCall call = ready.poll();
      if (call == null && numbering != null && numbering.hasRoom()) {
        call = fresh.poll();
        if (call != null && !call.ended()) {
          numbering.number(call);
        }
      }
      if (call == null) {
        break;
      }
      boolean renumbered = call.kind == PendingCall.Kind.COMMAND && call.session == null;
      if (!call.ended() && !renumbered) { // a renumbered command is also queued as unsequenced
        sending.add(call);
        bytes += call.payload.length();
      }
    }
    while (!anywhere.isEmpty() && sending.size() < MAX_BATCH_REQUESTS && bytes < MAX_BATCH_BYTES) {
      PendingCall call = anywhere.remove();
      if (!call.ended()) {
        sending.add(call);
        bytes += call.payload.length();
      }
    }
    return !sending.isEmpty();
  }

  private void sendBatch(NodeConnection link) {
    link.asks(now);
    List<ClientRequest> batch = new ArrayList<>(sending.size());
    int repeated = 0;
    for (PendingCall call : sending) {
      call.link = link;
      call.linkId = link.inFlight.add(call);
      call.sentNanos = now;
      if (call.needsLeader()) {
        link.leaderRequest = call.linkId;
      }
      batch.add(request(call));
      repeated += call.attempts > 0 ? 1 : 0;
    }
    if (link.send(batch)) {
      for (PendingCall call : sending) {
        call.attempts++;
        call.uncertain++;
      }
      counters.attempts.addAndGet(batch.size());
      counters.retries.addAndGet(repeated);
    } else {
      link.writable = false;
      for (PendingCall call : sending) {
        link.inFlight.remove(call.linkId);
        call.link = null;
      }
      toRepeat.addAll(sending);
      repeatFirst();
    }
    sending.clear();
  }

  private ClientRequest request(PendingCall call) {
    long left = call.isOwn() ? limits.timeoutNanos() : call.deadlineNanos - now;
    GroupId group = limits.group();
    ClientSession of = call.session;
    if (of == null) {
      return call.kind == PendingCall.Kind.QUERY
          ? new ClientRequest.Query(
              call.linkId, group, waitNanos(call, left), call.payload, call.mode)
          : new ClientRequest.OpenSession(
              call.linkId, group, left, Objects.requireNonNull(call.opens));
    }
    return call.kind == PendingCall.Kind.COMMAND
        ? new ClientRequest.Command(
            call.linkId, group, left, of.header(call), call.payload, call.trace)
        : new ClientRequest.CloseSession(call.linkId, group, left, of.closingHeader());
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
    return Math.min(Math.max(leftNanos / 2, SHORTEST_WAIT_NANOS), limits.attemptTimeoutNanos() / 2);
  }

  /** Requeues all unanswered requests of a connection that the client is leaving. */
  void repeatAll(NodeConnection link) {
    CallRingBuffer inFlight = link.inFlight;
    for (long id = inFlight.lowest(); id < inFlight.next(); id++) {
      PendingCall call = inFlight.get(id);
      if (call != null) {
        repeat(call, link, id);
      }
    }
    repeatFirst();
  }

  /** Requeues overdue requests on a connection that is otherwise responsive. */
  void repeatOverdue(NodeConnection link) {
    CallRingBuffer inFlight = link.inFlight;
    for (PendingCall oldest = inFlight.get(inFlight.lowest());
        oldest != null
            && (oldest.ended() || oldest.repeatAtNanos(limits.attemptTimeoutNanos()) - now <= 0);
        oldest = inFlight.get(inFlight.lowest())) {
      long id = inFlight.lowest();
      inFlight.remove(id);
      link.owesAnAnswer = true;
      repeat(oldest, link, id);
    }
    repeatFirst();
  }

  /**
   * Marks a call for retry if this was its latest attempt. Otherwise a retry is already queued or
   * in flight.
   */
  void repeat(PendingCall call, NodeConnection link, long id) {
    if (call.kind == PendingCall.Kind.GREET) {
      link.greeting = null;
    } else if (!call.ended() && call.link == link && call.linkId == id) {
      call.link = null;
      toRepeat.add(call);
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
  void repeatFirst() {
    for (int i = toRepeat.size() - 1; i >= 0; i--) {
      PendingCall call = toRepeat.get(i);
      if (call.kind == PendingCall.Kind.OPEN_SESSION) {
        ready.addLast(call);
      } else {
        readyFor(call).addFirst(call);
      }
    }
    toRepeat.clear();
    for (int i = toRenumber.size() - 1; i >= 0; i--) {
      fresh.addFirst(toRenumber.get(i));
    }
    toRenumber.clear();
  }
}
