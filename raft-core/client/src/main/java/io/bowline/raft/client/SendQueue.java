package io.bowline.raft.client;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Queues new requests and retries, and sends them in batches when a connection is writable. A
/// command gets its sequence number when it is first sent. Owned by the client loop.
final class SendQueue {
  private static final int MAX_BATCH_REQUESTS = 1_024;
  private static final int MAX_BATCH_BYTES = 256 << 10;

  private static final long MIN_WAIT_NANOS = 1_000_000;

  private final ClientLimits limits;
  private final ClientCounters counters;
  private final PendingCallTracker pending;

  /// Requests ready for the leader: queries, session opens, and commands with a sequence number.
  private final ArrayDeque<PendingCall> ready = new ArrayDeque<>();

  /// Queries that any member can serve. They need not wait until the leader is found.
  private final ArrayDeque<PendingCall> anyMemberQueries = new ArrayDeque<>();

  /// Commands that have no session sequence number yet. Either no session is open, or the next
  /// number would be too far ahead of the session's oldest unanswered command.
  private final ArrayDeque<PendingCall> unsequenced = new ArrayDeque<>();

  /// The batch that is being put together.
  private final List<PendingCall> sending = new ArrayList<>();

  private final List<PendingCall> toRetry = new ArrayList<>();
  private final Consumer<PendingCall> retry = toRetry::add;

  /// Refused commands that need a new sequence number. They are sent before new commands and oldest
  /// first, so that repeated refusals starve none of them.
  private final Queue<PendingCall> toRenumber =
      new PriorityQueue<>((one, other) -> Long.signum(one.deadlineNanos - other.deadlineNanos));

  private long now;

  SendQueue(ClientLimits limits, ClientCounters counters, PendingCallTracker pending) {
    this.pending = pending;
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
    return !unsequenced.isEmpty() || !toRenumber.isEmpty();
  }

  void clear() {
    ready.clear();
    anyMemberQueries.clear();
    unsequenced.clear();
    sending.clear();
    toRetry.clear();
    toRenumber.clear();
  }

  /// Drops completed calls, so that timed-out calls do not accumulate while there is no leader.
  void trim() {
    trim(unsequenced);
    trim(toRenumber);
    trim(ready);
    trim(anyMemberQueries);
  }

  private static void trim(Queue<PendingCall> queue) {
    for (PendingCall head = queue.peek(); head != null && head.isCompleted(); head = queue.peek()) {
      queue.poll();
    }
  }

  /// Sends as many queued requests as the connection accepts. Requests that need the leader are
  /// held back until a successful reply proves that the node is the leader; see
  /// [NodeConnection#mayAskLeader].
  void sendOver(NodeConnection link, @Nullable ClientSession session) {
    while (link.isWritable() && fillBatch(link, session)) {
      sendBatch(link);
    }
  }

  /// Sends one call ahead of all others.
  void sendNow(NodeConnection link, PendingCall call) {
    sending.add(call);
    sendBatch(link);
  }

  /// Sends the call right after the handshake, if it is the next one for the leader.
  @SuppressWarnings("ReferenceEquality") // compares identities
  void sendIfNext(NodeConnection link, PendingCall call) {
    if (!link.needsHandshake() && ready.peek() == call) {
      sendNow(link, ready.remove());
    }
  }

  /// Takes the next batch off the queues; false if there is none.
  private boolean fillBatch(NodeConnection link, @Nullable ClientSession session) {
    int maxRequests = MAX_BATCH_REQUESTS;
    if (!link.servedAsLeader()) {
      maxRequests = link.mayAskLeader() ? 1 : 0;
    }
    int bytes = 0;
    while (sending.size() < maxRequests && bytes < MAX_BATCH_BYTES) {
      PendingCall call = ready.poll();
      if (call == null && session != null && session.hasWindowCapacity()) {
        call = toRenumber.isEmpty() ? unsequenced.poll() : toRenumber.poll();
        if (call != null && !call.isCompleted()) {
          if (isTooLateForWindow(call, session)) {
            continue;
          }
          call.joinSession(session);
        }
      }
      if (call == null) {
        break;
      }
      if (link.awaitAgain(call)) {
        continue;
      }
      // Skip a command whose session expired while it was queued here. It has also been added to
      // the queue of commands that need a new sequence number, and will be sent from there.
      boolean renumbered = call.kind == PendingCall.Kind.COMMAND && call.session() == null;
      if (!call.isCompleted() && !renumbered && !refuseIfOversized(call, link)) {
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

  /// Whether to let a command time out unsent, because it has little time left and newer commands
  /// can fill the window. Otherwise a narrow window would carry only commands that are about to
  /// expire.
  private boolean isTooLateForWindow(PendingCall command, ClientSession session) {
    long neededNanos = Math.min(limits.attemptTimeoutNanos(), limits.timeoutNanos() / 2);
    return command.deadlineNanos - now < neededNanos
        && !session.fitsWindow(unsequenced.size())
        && pending.hasRecentTimeout(now);
  }

  /// Refuses a command that exceeds the node's limit, and returns whether it did. The node would
  /// have to buffer the whole command in order to refuse it, and might run out of memory.
  private boolean refuseIfOversized(PendingCall call, NodeConnection link) {
    int bytes = call.payload.length();
    int limit = link.maxCommandBytes();
    if (call.kind != PendingCall.Kind.COMMAND || limit <= 0 || bytes <= limit) {
      return false;
    }
    pending.refuse(
        call,
        new Refusal.Invalid(
            "a command of "
                + bytes
                + " bytes exceeds maxCommandBytes="
                + limit
                + " of the node at "
                + link.address
                + ": split the command, or raise that limit on every node"),
        null);
    // Ask for the limit again, because the group can be reopened with a higher one.
    link.repeatHandshake();
    return true;
  }

  private void sendBatch(NodeConnection link) {
    List<ClientRequest> batch = new ArrayList<>(sending.size());
    int repeated = 0;
    for (PendingCall call : sending) {
      repeated += call.wasSent() ? 1 : 0;
      batch.add(request(call, link, link.beginAttempt(call, now)));
    }
    if (link.send(batch)) {
      counters.attempts.addAndGet(batch.size());
      counters.retries.addAndGet(repeated);
    } else {
      sending.forEach(link::cancelAttempt);
      toRetry.addAll(sending);
      enqueueRetries();
    }
    sending.clear();
  }

  private ClientRequest request(PendingCall call, NodeConnection link, long id) {
    long left = call.isInternal() ? limits.timeoutNanos() : call.deadlineNanos - now;
    if (link.testsLeaderWith(id)) {
      // Only a success proves that the node leads, and after an outage the oldest call has no time
      // left.
      left = Math.max(left, Math.min(limits.attemptTimeoutNanos(), limits.timeoutNanos()));
    }
    GroupId group = limits.group();
    if (call instanceof HandshakeOrSessionCall own) {
      return own.newSessionKey != null
          ? new ClientRequest.OpenSession(id, group, left, own.newSessionKey)
          : new ClientRequest.CloseSession(
              id, group, left, Objects.requireNonNull(own.sessionToClose));
    }
    return call.kind == PendingCall.Kind.COMMAND
        ? new ClientRequest.Command(id, group, left, call.nextHeader(), call.payload, call.trace())
        : new ClientRequest.Query(id, group, waitNanos(call, left), call.payload, call.mode());
  }

  /// Returns how long the node may wait before it answers a query. A query that waits for a minimum
  /// applied index (`AtLeast`) gets at most half of the attempt timeout. A lagging node then
  /// refuses it before the client considers that node dead, and while there is still time to try
  /// another.
  private long waitNanos(PendingCall query, long leftNanos) {
    // A watch returns to the node that gave it the index, so a delay means load and not lag.
    if (!(query.mode() instanceof ReadMode.AtLeast) || query.isWatchRead()) {
      return leftNanos;
    }
    return Math.min(Math.max(leftNanos / 2, MIN_WAIT_NANOS), limits.attemptTimeoutNanos() / 2);
  }

  /// Requeues all unanswered requests of a connection whose node is gone.
  void retryAll(NodeConnection link) {
    link.giveUpAll(true, retry);
    enqueueRetries();
  }

  /// Requeues the unanswered requests of a connection that the client is leaving, except its
  /// queries. A session makes a repeated command harmless, but a repeated query would run twice.
  void retryWrites(NodeConnection link) {
    link.giveUpAll(false, retry);
    enqueueRetries();
  }

  /// Requeues an overdue write on a connection that is otherwise responsive.
  void retryOverdue(NodeConnection link) {
    link.giveUpOverdue(now, retry);
    enqueueRetries();
  }

  /// Marks a call for retry after its request `id` on `link` failed.
  void markForRetry(PendingCall call, NodeConnection link, long id) {
    link.giveUp(call, id, retry);
  }

  /// Resends a command with a new sequence number. None of its attempts may be uncertain.
  void renumber(PendingCall call) {
    call.leaveSession();
    toRenumber.add(call);
  }

  /// Puts the calls that were marked for retry at the front of their queues, in order. A request to
  /// open a session goes to the back instead, because a group at its session limit may keep
  /// refusing it. At the front it would starve queries: a new connection sends one request at a
  /// time until one succeeds, and would keep sending this one.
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
  }
}
