package io.bowline.raft.client;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A connection to one node: its unanswered requests, what the node has said about itself, and how
/// long it has been silent.
///
/// ```
/// state:     DIALING -> WRITABLE <-> FULL, and from each to CLOSED
/// handshake: NEEDED -> SENT -> ACCEPTED, and from both back to NEEDED
/// ```
///
/// Owned by the client loop. Only [#takeFirstRequests] is thread-safe.
final class NodeConnection {
  private enum State {
    DIALING,
    WRITABLE,
    /// The transport did not accept the last batch.
    FULL,
    CLOSED
  }

  /// No command or query is sent until the node has confirmed the expected bootstrap ID.
  private enum Handshake {
    NEEDED,
    SENT,
    ACCEPTED
  }

  /// A pending command earns its node one further attempt timeout for each of this many bytes.
  private static final int BYTES_PER_TIMEOUT = 256 << 10;

  /// How many queries may be overtaken until the node has [#servedAsLeader].
  private static final int MAX_OVERTAKEN_QUERIES = 8;

  /// A query that this many requests have overtaken is resent, to bound [#inFlight].
  private static final int MAX_OVERTAKING_REQUESTS = 1 << 22;

  /// A connection with watches is probed after this many attempt timeouts of silence.
  private static final int IDLE_PROBE_TIMEOUTS = 2;

  final String address;

  private final ClientLimits limits;
  private final long timeoutNanos;
  private final RingBuffer<PendingCall> inFlight = new RingBuffer<>();

  /// The requests that were sent before the dial, until the transport has them. Guarded by itself.
  private final List<ClientRequest> firstRequests = new ArrayList<>(0);

  private ClientTransport.@Nullable Connection connection;
  private State state = State.DIALING;
  private Handshake handshake = Handshake.NEEDED;

  /// The bootstrap ID that the node reported in its handshake reply; null before that.
  private @Nullable FoundingId reportedId;

  /// The command size limit that the node reported in its handshake reply; 0 if unknown.
  private int maxCommandBytes;

  /// How many watches are registered here. Closing the connection makes them all read again.
  private int watchCount;

  /// Whether the node has served a request that only a leader can serve. Until then the client
  /// sends such requests one at a time, so that a stale hint cannot make a whole backlog uncertain.
  /// This also keeps all clients from flooding a new leader at once.
  private boolean servedAsLeader;

  /// The ID of the newest request that only a leader answers; 0 if there was none.
  private long leaderRequest;

  /// The queries for the leader that were sent before the node had [#servedAsLeader].
  private long earlyQueries;

  /// Whether the node last replied `NotLeader`, so the connection is healthy and reusable.
  private boolean repliedNotLeader;

  /// Whether the node has refused a call that must now reach another member, even if it leads.
  private boolean repliedNotServed;

  /// When the current wait for a reply began, or when connecting started.
  private long silentSinceNanos;

  /// Like [#silentSinceNanos], but an answer to a probe also resets it.
  private long aliveAtNanos;

  /// Whether the client stopped waiting for a request on this connection and no reply has arrived
  /// since. If so, the next request does not restart the timer that detects an unresponsive node,
  /// so that the node's silence adds up across requests.
  private boolean isSilentSinceGivingUp;

  /// The ID of the newest request that the client stopped waiting for; 0 once the node has answered
  /// it or a later one. A reply to an earlier request does not show that the node still reads.
  private long unansweredOverdueRequest;

  /// The ID of the newest query; 0 if there was none, or if all were retried elsewhere.
  private long newestQuery;

  /// The ID of the latest probe, a repeated handshake that tests whether the node is alive.
  private long probeId;

  private long probeSentNanos;

  /// The earliest time at which an overdue command may be resent on this connection.
  private long nextResendNanos;

  /// The ID of the largest command that was unanswered when it was sent; 0 if there was none.
  private long largestCommand;

  NodeConnection(String address, ClientLimits limits, long nowNanos) {
    this.address = address;
    this.limits = limits;
    this.timeoutNanos = limits.attemptTimeoutNanos();
    this.silentSinceNanos = nowNanos;
    this.aliveAtNanos = nowNanos;
    this.probeSentNanos = nowNanos;
    this.nextResendNanos = nowNanos;
  }

  // ---- the transport's connection

  void connect(ClientTransport transport, ClientTransport.Listener listener) {
    connection = transport.connect(address, listener);
  }

  /// Sends a batch. Before [#connect], it is kept for [#takeFirstRequests].
  boolean send(List<ClientRequest> batch) {
    if (connection == null) {
      synchronized (firstRequests) {
        return firstRequests.addAll(batch);
      }
    }
    boolean accepted = connection.send(batch);
    if (!accepted && state == State.WRITABLE) {
      state = State.FULL;
    }
    return accepted;
  }

  List<ClientRequest> takeFirstRequests() {
    synchronized (firstRequests) {
      List<ClientRequest> taken = List.copyOf(firstRequests);
      firstRequests.clear();
      return taken;
    }
  }

  /// Marks the connection open, and sends the first requests if the transport did not take them.
  void onOpened(long nowNanos) {
    state = State.WRITABLE;
    // The time that the dial took says nothing about how fast the node answers.
    for (long id = inFlight.lowest(); id < inFlight.next(); id++) {
      PendingCall call = inFlight.get(id);
      if (call != null && call.isAwaiting(inFlight, id)) {
        call.startWaiting(inFlight, id, nowNanos);
      }
    }
    resetSilence(nowNanos);
    List<ClientRequest> untaken = takeFirstRequests();
    if (!untaken.isEmpty() && !send(untaken)) {
      close();
    }
  }

  void onWritable() {
    if (state == State.FULL) {
      state = State.WRITABLE;
    }
  }

  void onClosed() {
    state = State.CLOSED;
  }

  void retire() {
    if (connection != null) {
      connection.retire();
    }
  }

  void close() {
    state = State.CLOSED;
    if (connection != null) {
      connection.close();
    }
  }

  boolean isDialing() {
    return state == State.DIALING;
  }

  boolean isWritable() {
    return state == State.WRITABLE;
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  // ---- the handshake

  /// Asks for the unique identity (bootstrap ID) of the node's group, so that the client can verify
  /// it. A handshake is never retried on another connection.
  void sendHandshake(@Nullable FoundingId pinned, long nowNanos) {
    long id = enter(newHandshake(), nowNanos);
    if (send(List.of(handshakeRequest(id, pinned)))) {
      handshake = Handshake.SENT;
    } else {
      inFlight.remove(id);
    }
  }

  private static PendingCall newHandshake() {
    return new HandshakeOrSessionCall(PendingCall.Kind.HANDSHAKE, null, null);
  }

  private ClientRequest handshakeRequest(long id, @Nullable FoundingId expected) {
    return new ClientRequest.Greet(id, limits.group(), limits.timeoutNanos(), expected);
  }

  void onHandshakeReply(ClientReply.Founded reply, boolean isExpectedGroup) {
    reportedId = reply.founding();
    maxCommandBytes = reply.maxCommandBytes();
    handshake = isExpectedGroup ? Handshake.ACCEPTED : Handshake.NEEDED;
  }

  /// Sends no further call until the node has answered a new handshake.
  void repeatHandshake() {
    handshake = Handshake.NEEDED;
  }

  private void stopAwaitingHandshake() {
    if (handshake == Handshake.SENT) {
      handshake = Handshake.NEEDED;
    }
  }

  boolean needsHandshake() {
    return handshake == Handshake.NEEDED;
  }

  boolean isAccepted() {
    return handshake == Handshake.ACCEPTED;
  }

  @Nullable FoundingId reportedId() {
    return reportedId;
  }

  /// Returns the bootstrap ID of the node's group. The node must have answered a handshake.
  FoundingId bootstrapId() {
    return Objects.requireNonNull(reportedId);
  }

  int maxCommandBytes() {
    return maxCommandBytes;
  }

  // ---- whether the node leads

  boolean servedAsLeader() {
    return servedAsLeader;
  }

  void onServedAsLeader() {
    servedAsLeader = true;
  }

  boolean hasAskedLeader() {
    return leaderRequest != 0;
  }

  /// Returns whether a request for the leader may be sent although the node has not served as one.
  /// An unanswered query is no obstacle, because it may be a long scan, and sending it to the wrong
  /// node makes no outcome uncertain.
  boolean mayAskLeader() {
    PendingCall previous = inFlight.get(leaderRequest);
    return previous == null
        || (previous.kind == PendingCall.Kind.QUERY && earlyQueries <= MAX_OVERTAKEN_QUERIES);
  }

  /// Whether the reply to this request can prove that the node leads. The client awaits it even
  /// after its call has timed out. Otherwise, while calls keep arriving after an outage, it would
  /// send one expiring call after another, and ignore every reply.
  boolean testsLeaderWith(long requestId) {
    return !servedAsLeader && requestId == leaderRequest;
  }

  void onRedirect(Refusal refusal) {
    repliedNotLeader = isAccepted() && refusal instanceof Refusal.NotLeader;
  }

  /// Whether this is an idle connection to a healthy follower.
  boolean isReusable() {
    return repliedNotLeader && inFlight.isEmpty() && !isClosed();
  }

  void onRefusedAsWrongNode(Refusal refusal) {
    repliedNotServed |= refusal instanceof Refusal.NotServed;
  }

  boolean repliedNotServed() {
    return repliedNotServed;
  }

  /// Forgets whether the node was the leader, because that may have changed while the connection
  /// was idle.
  void forgetRole() {
    servedAsLeader = false;
    leaderRequest = 0;
    earlyQueries = 0;
    repliedNotLeader = false;
    repliedNotServed = false;
  }

  // ---- unanswered requests

  /// Begins an attempt of the call, and returns its request ID. The caller then sends it.
  long beginAttempt(PendingCall call, long nowNanos) {
    long id = enter(call, nowNanos);
    call.beginAttempt();
    if (call.needsLeader()) {
      leaderRequest = id;
      if (!servedAsLeader && call.kind == PendingCall.Kind.QUERY) {
        earlyQueries++;
      }
    }
    int timeouts = call.payload.length() / BYTES_PER_TIMEOUT;
    if (call.kind == PendingCall.Kind.QUERY) {
      newestQuery = id;
    } else if (timeouts > 0 && timeouts >= extraTimeouts()) {
      largestCommand = id;
    }
    return id;
  }

  private long enter(PendingCall call, long nowNanos) {
    if (inFlight.isEmpty() && !isSilentSinceGivingUp) {
      resetSilence(nowNanos);
    }
    long id = inFlight.add(call);
    call.startWaiting(inFlight, id, nowNanos);
    return id;
  }

  /// Takes back an attempt that the transport did not accept.
  void cancelAttempt(PendingCall call) {
    inFlight.remove(call.requestId());
    call.cancelAttempt();
  }

  /// Cancels the retry of a call that still waits on this connection, and returns whether it does.
  /// A copy would only lengthen the queue that delays it.
  boolean awaitAgain(PendingCall call) {
    boolean isHere = call.resumeWaiting(inFlight);
    if (isHere && call.kind == PendingCall.Kind.QUERY) {
      newestQuery = Math.max(newestQuery, call.requestId());
    }
    return isHere;
  }

  /// Whether the call has no outcome yet and the given request is its latest attempt.
  boolean awaits(PendingCall call, long id) {
    return call.isAwaiting(inFlight, id);
  }

  /// Records a reply, and returns its call. Returns null if no request waits for it.
  @Nullable PendingCall onReply(ClientReply reply, long nowNanos) {
    if (reply.id() == probeId || reply.isUnsolicited()) {
      // The node is alive, but only the reply to a call shows that it also makes progress. A node
      // that sheds waiting requests refuses the probe too, but still runs the query.
      boolean isShed =
          reply instanceof ClientReply.Refused refused
              && refused.refusal() instanceof Refusal.Overloaded;
      if (isShed || reply instanceof ClientReply.Founded) {
        aliveAtNanos = nowNanos;
      }
    } else {
      resetSilence(nowNanos);
      isSilentSinceGivingUp = false;
      if (reply.id() >= unansweredOverdueRequest) {
        unansweredOverdueRequest = 0;
      }
    }
    if (reply.id() == inFlight.lowest()) {
      // The queue moves. A resend would join its end, and the first reply would be ignored.
      nextResendNanos = nowNanos + timeoutNanos;
    }
    PendingCall call = inFlight.remove(reply.id());
    if (call != null && call.kind == PendingCall.Kind.HANDSHAKE) {
      stopAwaitingHandshake();
    }
    return call;
  }

  /// Passes the call to `retry`, because its request `id` has failed. Does nothing if that was not
  /// its latest attempt, because a retry is then already queued or in flight.
  void giveUp(PendingCall call, long id, Consumer<PendingCall> retry) {
    if (call.kind == PendingCall.Kind.HANDSHAKE) {
      stopAwaitingHandshake();
    } else if (awaits(call, id)) {
      call.stopWaiting();
      retry.accept(call);
    }
  }

  /// Gives up the unanswered requests. Their late replies are still matched.
  void giveUpAll(boolean withQueries, Consumer<PendingCall> retry) {
    if (withQueries) {
      newestQuery = 0;
    }
    for (long id = inFlight.lowest(); id < inFlight.next(); id++) {
      PendingCall call = inFlight.get(id);
      if (call != null && (withQueries || call.kind != PendingCall.Kind.QUERY)) {
        giveUp(call, id, retry);
      }
    }
  }

  /// Forgets the oldest requests if their calls have ended, and gives up an overdue write. One per
  /// attempt timeout is enough to discover a new leader, and more would add to the backlog.
  void giveUpOverdue(long nowNanos, Consumer<PendingCall> retry) {
    while (!inFlight.isEmpty()) {
      long id = inFlight.lowest();
      PendingCall oldest = Objects.requireNonNull(inFlight.get(id));
      boolean isReplyNeeded = !oldest.isCompleted() || testsLeaderWith(id);
      if (isReplyNeeded
          && untilResendNanos(nowNanos) > 0
          && inFlight.next() - id <= MAX_OVERTAKING_REQUESTS) {
        return;
      }
      inFlight.remove(id);
      isSilentSinceGivingUp = true;
      unansweredOverdueRequest = id;
      if (!oldest.isCompleted()) {
        nextResendNanos = nowNanos + timeoutNanos;
      }
      giveUp(oldest, id, retry);
    }
  }

  /// Whether nothing has been sent on this connection, not even a handshake.
  boolean isUnused() {
    return inFlight.next() == 1;
  }

  boolean hasUnanswered() {
    return !inFlight.isEmpty();
  }

  boolean hasUnanswered(Predicate<PendingCall> matches) {
    for (long id = inFlight.lowest(); id < inFlight.next(); id++) {
      PendingCall call = inFlight.get(id);
      if (call != null && matches.test(call)) {
        return true;
      }
    }
    return false;
  }

  /// Whether a query may still wait for its reply. False means that none does.
  boolean mayAwaitQuery() {
    return newestQuery >= inFlight.lowest();
  }

  int watchCount() {
    return watchCount;
  }

  void addWatches(int change) {
    watchCount += change;
  }

  // ---- timeouts

  private void resetSilence(long nowNanos) {
    silentSinceNanos = nowNanos;
    aliveAtNanos = nowNanos;
  }

  /// Restarts the timeouts, because every request or reply may be waiting behind a slow message.
  void onProgress(long nowNanos) {
    resetSilence(nowNanos);
    nextResendNanos = nowNanos + (1 + extraTimeouts()) * timeoutNanos;
  }

  /// Returns the further attempt timeouts that a large command may need on a slow link, to the node
  /// or from there to the followers. Sending it elsewhere meanwhile would only congest those links.
  private int extraTimeouts() {
    PendingCall command = inFlight.get(largestCommand);
    return command == null || command.isCompleted()
        ? 0
        : command.payload.length() / BYTES_PER_TIMEOUT;
  }

  /// Whether the node's silence counts against it: the connection is still opening, has unanswered
  /// requests, or is full of expired ones. In the last case no new request can be sent to test the
  /// node. A full buffer alone is not enough, because the node then owes no reply.
  boolean isWaiting() {
    return isDialing() || hasUnanswered() || (state == State.FULL && unansweredOverdueRequest != 0);
  }

  long silenceNanos(long nowNanos) {
    return nowNanos - silentSinceNanos;
  }

  /// Returns nanoseconds until the node counts as unresponsive, unless it answers a call.
  long untilUnresponsiveNanos(long nowNanos) {
    return (1 + extraTimeouts()) * timeoutNanos - silenceNanos(nowNanos);
  }

  /// Returns nanoseconds until the node counts as dead, unless it answers a call or a probe.
  long untilDeadNanos(long nowNanos) {
    return aliveAtNanos - nowNanos + timeoutNanos;
  }

  /// Returns nanoseconds until the oldest request should be resent, if it is a write.
  long untilResendNanos(long nowNanos) {
    PendingCall oldest = inFlight.get(inFlight.lowest());
    return oldest == null || oldest.kind == PendingCall.Kind.QUERY
        ? Long.MAX_VALUE
        : Math.max(
            oldest.retryAtNanos(timeoutNanos) - nowNanos + extraTimeouts() * timeoutNanos,
            nextResendNanos - nowNanos);
  }

  /// Returns nanoseconds until a query's probe is due, which leaves half the timeout to answer.
  long untilProbeNanos(long nowNanos) {
    return mayAwaitQuery()
        ? Math.max(aliveAtNanos - nowNanos, probeSentNanos - nowNanos) + timeoutNanos / 2
        : Long.MAX_VALUE;
  }

  /// Returns nanoseconds until the watches' probe is due, or until it has timed out.
  long untilWatchCheckNanos(long nowNanos) {
    return awaitsProbeReply()
        ? probeSentNanos - nowNanos + timeoutNanos
        : aliveAtNanos - nowNanos + IDLE_PROBE_TIMEOUTS * timeoutNanos;
  }

  boolean awaitsProbeReply() {
    return probeSentNanos - aliveAtNanos > 0;
  }

  /// Asks the node for a sign of life. Nodes of every release answer a repeated handshake on a
  /// network thread, even while the state machine is busy.
  void sendProbe(long nowNanos) {
    // Take an ID, but do not count the probe as an unanswered request.
    probeId = inFlight.add(newHandshake());
    inFlight.remove(probeId);
    probeSentNanos = nowNanos;
    if (isWritable()) {
      var _ = send(List.of(handshakeRequest(probeId, reportedId)));
    }
  }
}
