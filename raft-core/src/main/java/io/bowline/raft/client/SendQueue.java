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
 * The requests that are to be sent, for the first time or again. All that wait when a link can take
 * them leave as one batch. Numbers commands when they first leave.
 */
final class SendQueue {
  private static final int MAX_BATCH_REQUESTS = 1_024;
  private static final int MAX_BATCH_BYTES = 256 << 10;

  private static final long SHORTEST_WAIT_NANOS = 1_000_000;

  private final ClientLimits limits;
  private final ClientCounters counters;

  /** To be sent as they are: queries, the opening of a session, commands that have a number. */
  private final ArrayDeque<PendingCall> ready = new ArrayDeque<>();

  /** Queries that any member serves: they need not wait until a node has shown that it leads. */
  private final ArrayDeque<PendingCall> anywhere = new ArrayDeque<>();

  /** Commands that wait for a session, or for room in its window, to get their number. */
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

  /** So that calls that ran out of time do not pile up while there is no leader. */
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

  /** Sends what the link takes; over one whose node may not lead, one request to find out. */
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

  /** Asks which founding the group is of there; alone, and again only on the same link. */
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
      if (!call.ended() && !renumbered) { // it stands among the fresh ones, too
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
   * For how long a node may keep a query. One that waits for an index says how far it is when that
   * time is over: before it is taken for silent, and while another can still be asked.
   */
  private long waitNanos(PendingCall query, long leftNanos) {
    if (!(query.mode instanceof ReadMode.AtLeast)) {
      return leftNanos;
    }
    return Math.min(Math.max(leftNanos / 2, SHORTEST_WAIT_NANOS), limits.attemptTimeoutNanos() / 2);
  }

  /** Everything that this link has not answered is to be sent again, elsewhere. */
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

  /** What a link that answers otherwise has not answered for too long is asked again there. */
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

  /** Only if this was the latest attempt: otherwise it is under way, or waits, already. */
  void repeat(PendingCall call, NodeConnection link, long id) {
    if (call.kind == PendingCall.Kind.GREET) {
      link.greeting = null;
    } else if (!call.ended() && call.link == link && call.linkId == id) {
      call.link = null;
      toRepeat.add(call);
    }
  }

  /** It has no effect under its number and never will: it gets another, of another session. */
  void renumber(PendingCall call) {
    call.session = null;
    call.sequence = 0;
    call.link = null;
    toRenumber.add(call);
  }

  /**
   * Puts what is to be repeated before all that is new, in the order it was noted; but the opening
   * of a session goes last. The group may have no room for one for long, queries need none, and a
   * node that may not lead is asked one thing at a time.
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
