package io.bowline.raft.client;

import io.bowline.raft.client.RefusalClassifier.Action;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.SessionKey;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Sends a client's requests and handles the replies. Owned by the client loop.
///
/// Each rule is explained in the class that enforces it. A class uses only those below it:
///
/// - [RefusalClassifier][]: whether a refused call is retried, redirected, shed or ended.
/// - [ConnectionRouter][]: when to dial, leave a node, return to it, and back off.
/// - [ConnectionTable][]: why each connection is open, and until when.
/// - [LeaderCache][]: which address to try next.
/// - [SendQueue][]: which calls go into the next batch.
/// - [NodeConnection][]: when a node counts as silent, and when to probe or resend.
/// - [PendingCall][]: whether a command may have been applied.
/// - [ClientSession][]: how many commands may be unanswered.
final class RequestDispatcher {
  /// What one batch of replies says about its node. The client acts on it after the last reply.
  private static final class BatchSummary {
    boolean served;

    /// Whether only a leader could have served one of the calls.
    boolean leads;

    boolean backOff;
    ClientReply.@Nullable Refused redirect;

    void onServed(PendingCall call) {
      served = true;
      leads |= call.needsLeader();
    }
  }

  private final ClientLimits limits;
  private final ConnectionRouter router;
  private final BiConsumer<RequestDispatcher, NodeConnection> dialer;
  private final ClientCounters counters;
  private final SendQueue queue;
  private final RandomGenerator random;
  private final PinnedGroupIdentity pinned;
  private final PendingCallTracker pending;
  private final RefusalClassifier refusals;
  private final WatchTracker watches;

  /// A field, so that an iteration does not allocate it.
  private final Consumer<PendingCall> startRead = this::accept;

  private long now;
  private @Nullable ClientSession session;

  /// The request for a session, until a node has granted it.
  private @Nullable HandshakeOrSessionCall opening;

  private @Nullable NodeId leader;

  /// The most recent failure, reported in the outcome of a call that times out.
  private Object lastFailure = "no node was reached";

  private @Nullable String closeReason;

  /// When a call was last pending.
  private long lastBusyNanos;

  private boolean hasHadCall;

  /// Creates a dispatcher that has no connection yet.
  ///
  /// @param readFrom the preferred node for reads, or null if this dispatcher follows the leader
  /// @param dialer opens a connection, and passes its events to the given dispatcher
  RequestDispatcher(
      ClientLimits limits,
      @Nullable String readFrom,
      BiConsumer<RequestDispatcher, NodeConnection> dialer,
      PinnedGroupIdentity pinned,
      InFlightLimiter budget,
      ClientCounters counters,
      RandomGenerator random,
      long nowNanos) {
    this.limits = limits;
    this.random = random;
    this.dialer = dialer;
    this.pinned = pinned;
    this.pending = new PendingCallTracker(limits.timeoutNanos(), budget);
    this.counters = counters;
    this.queue = new SendQueue(limits, counters, pending);
    this.watches = new WatchTracker(limits, pending::addCompletedWatch);
    this.router =
        new ConnectionRouter(limits, readFrom, queue, this::dial, random, counters, nowNanos);
    this.refusals = new RefusalClassifier(pinned, router, pending);
  }

  void beginIteration(long nowNanos) {
    now = nowNanos;
    router.beginIteration(nowNanos);
    queue.beginIteration(nowNanos);
  }

  void accept(PendingCall call) {
    if (pending.isEmpty()) {
      router.resetStaleBackoff();
      // A job that submits round after round is never idle for that long, and keeps its window.
      if (session != null && now - lastBusyNanos > limits.attemptTimeoutNanos()) {
        session.resetWindow();
      }
    }
    router.onCallAccepted(call);
    pending.add(call);
    String reason = closeReason;
    FoundingId here = pinned.bootstrapId();
    if (reason != null) {
      pending.abortAll(reason, leader);
    } else if (here != null
        && call.mode() instanceof ReadMode.AtLeast least
        && !least.founding().equals(here)) {
      pending.refuse(call, new Refusal.OtherFounding(least.founding(), here), leader);
    } else {
      queue.add(call);
    }
  }

  WatchTracker watches() {
    return watches;
  }

  /// Handles timeouts and sends queued requests. Runs after the events of each loop iteration.
  void dispatch() {
    if (!pending.isEmpty()) {
      hasHadCall = true;
      lastBusyNanos = now;
    }
    pending.expireOverdue(now, lastFailure, pinned.refusal(), leader);
    queue.trim();
    router.closeExpired();
    watches.dispatch(now, startRead);
    if (!hasWork()) {
      router.onIdle();
      return;
    }
    NodeConnection silent = router.checkTimeouts();
    if (silent != null) {
      lastFailure =
          silent.isDialing()
              ? "the connection to " + silent.address + " did not open within attemptTimeout"
              : silent.address + " did not respond";
    }
    if (session == null && opening == null && queue.needsSession()) {
      opening =
          new HandshakeOrSessionCall(PendingCall.Kind.OPEN_SESSION, SessionKey.draw(random), null);
      queue.addFirst(opening);
    }
    NodeConnection trial = router.trialAwaitingHandshake();
    if (trial != null) {
      sendHandshake(trial);
    }
    NodeConnection link = router.writable();
    router.dialDoubtfulAddresses();
    if (link != null) {
      sendOver(link);
    }
  }

  /// Sends the queued requests on the current connection, or first the handshake that it needs.
  private void sendOver(NodeConnection link) {
    NodeConnection overtaken = opening == null ? null : router.spareThatAwaits(opening);
    if (overtaken != null) {
      // A spare opened before that dial. All copies of the request open the same session.
      queue.retryWrites(overtaken);
    }
    if (link.isAccepted() && pinned.verify(link.bootstrapId()) != null) {
      // The client pinned another group after this handshake. The node will refuse a new one.
      link.repeatHandshake();
    }
    if (link.isAccepted()) {
      queue.sendOver(link, session);
    } else if (maySendFirstRequests(link)) {
      sendFirstRequests(link);
    } else if (link.needsHandshake()) {
      sendHandshake(link);
    }
  }

  /// Whether a call is pending, or the last one has left the client without a connection. It then
  /// goes on connecting for one `timeout`, because only a connection hears of new members.
  private boolean hasWork() {
    boolean mayMissMembers = hasHadCall && pinned.isPinned() && !router.isConnected();
    return closeReason == null
        && (!pending.isEmpty() || (mayMissMembers && now - lastBusyNanos < limits.timeoutNanos()));
  }

  private void dial(NodeConnection link) {
    if (link == router.current() && maySendFirstRequests(link)) {
      sendFirstRequests(link);
    }
    dialer.accept(this, link);
  }

  /// Only a new client may send a request before the node has answered the handshake.
  private boolean maySendFirstRequests(NodeConnection link) {
    // A node checks the bootstrap ID itself, but the cluster is checked when the connection opens.
    boolean mayBeOtherCluster =
        link.isDialing() && limits.cluster() != null && pinned.bootstrapId() == null;
    return !pinned.isPinned() && !mayBeOtherCluster && link.isUnused();
  }

  /// Sends the handshake and the request for a session together, which saves a round trip. A node
  /// that refuses the handshake refuses the other request too.
  private void sendFirstRequests(NodeConnection link) {
    sendHandshake(link);
    if (opening != null) {
      queue.sendIfNext(link, opening);
    }
  }

  private void sendHandshake(NodeConnection link) {
    link.sendHandshake(pinned.bootstrapId(), now);
  }

  long untilNextNanos() {
    PendingCall first = pending.first();
    long wait = Math.min(router.untilNextNanos(hasWork()), watches.untilNextNanos(now));
    return first == null ? wait : Math.min(wait, first.deadlineNanos - now);
  }

  void drainCompleted(Consumer<List<PendingCall>> receiver) {
    pending.drainCompleted(receiver);
  }

  // Connection events.

  void onOpened(NodeConnection link) {
    if (router.onOpened(link)) {
      sendHandshake(link);
    }
  }

  void onProgress(NodeConnection link) {
    link.onProgress(now);
  }

  void onClosed(NodeConnection link, String reason) {
    if (router.onClosed(link)) {
      lastFailure = "the connection to " + link.address + " was lost: " + reason;
    }
  }

  /// Fails pending calls once every node has rejected a new client. A client that has reached its
  /// group before keeps retrying, because its credentials may be in the middle of a rotation.
  void onCredentialsRejected(NodeConnection link, String reason) {
    if (!pinned.hasSeenGroup()) {
      pinned.recordRejection(link.address, new Refusal.NotServed(reason));
      failIfRejectedByAll();
    }
  }

  // Reply handling.

  void onReplies(NodeConnection link, List<ClientReply> replies) {
    BatchSummary batch = new BatchSummary();
    for (ClientReply reply : replies) {
      onReply(link, reply, batch);
    }
    if (batch.leads && batch.redirect == null && closeReason == null) {
      router.returnToSlowLeader(link);
    }
    if (batch.served) {
      router.succeeded(link, batch.leads);
      pinned.clearRejections();
      counters.recordGroupReplaced(false);
    }
    if (batch.redirect != null && link == router.current()) {
      redirect(link, batch.redirect);
    } else if (batch.backOff && link == router.current()) {
      router.pause();
    }
    queue.enqueueRetries();
    if (!pinned.mayReachAnotherNode(router.addresses())) {
      if (pinned.isReplaced(router.addresses())) {
        counters.recordGroupReplaced(true);
      }
      failIfRejectedByAll();
    }
  }

  private void onReply(NodeConnection link, ClientReply reply, BatchSummary batch) {
    PendingCall call = link.onReply(reply, now);
    if (call == null) {
      onUnmatchedReply(link, reply, batch);
      return;
    }
    watches.onReply(link, call);
    if (call.kind == PendingCall.Kind.CLOSE_SESSION) {
      router.closeAll();
    } else if (call.kind == PendingCall.Kind.HANDSHAKE) {
      onHandshakeReply(link, reply, batch);
    } else {
      switch (reply) {
        case ClientReply.Done done -> onDone(link, call, done, batch);
        case ClientReply.Refused refused -> onRefused(link, call, refused, batch);
        case ClientReply.Unknown unknown -> onUnknown(link, call, unknown, batch);
        case ClientReply.Founded _, ClientReply.Members _ -> {} // neither answers a call
      }
    }
  }

  private void onDone(
      NodeConnection link, PendingCall call, ClientReply.Done done, BatchSummary batch) {
    if (link.reportedId() == null || !pinned.tryPin(link.bootstrapId())) {
      // The reply overtook the handshake's, or another group served this client first. The call is
      // not a command, because a command needs a session, and opening one pins the group.
      queue.markForRetry(call, link, done.id());
      return;
    }
    batch.onServed(call);
    Outcome<Payload> outcome =
        new Outcome.Committed<>(link.bootstrapId(), done.index(), done.reply());
    if (opening != null && call == opening) {
      SessionKey key = Objects.requireNonNull(opening.newSessionKey);
      call.complete(outcome);
      opening = null;
      session = new ClientSession(done.index(), key, limits.maxInFlight());
      counters.sessions.incrementAndGet();
    } else if (!call.isCompleted()) {
      pending.complete(call, outcome);
    }
  }

  private void onUnknown(
      NodeConnection link, PendingCall call, ClientReply.Unknown unknown, BatchSummary batch) {
    String reason = unknown.reason();
    if (!call.isInternal() && unknown.isReplyLost()) {
      // The call was executed, and every retry would lose its reply in the same way.
      batch.onServed(call);
      if (!call.isCompleted()) {
        pending.complete(call, call.withoutReply(new Refusal.Invalid(reason), reason));
      }
    } else {
      // The attempt stays uncertain, so the retry keeps its sequence number.
      lastFailure = reason;
      batch.backOff = true;
      queue.markForRetry(call, link, unknown.id());
    }
  }

  private void onRefused(
      NodeConnection link, PendingCall call, ClientReply.Refused refused, BatchSummary batch) {
    Refusal refusal = refused.refusal();
    call.onRefused(refusal);
    Action action = refusals.classify(call, link, refused, now);
    if (action.describesCall()) {
      lastFailure = refusal;
    }
    switch (action) {
      case RETRY -> queue.markForRetry(call, link, refused.id());
      case BACK_OFF -> {
        batch.backOff = true;
        queue.markForRetry(call, link, refused.id());
      }
      case REDIRECT, REDIRECT_TO_ANY_MEMBER -> {
        if (action == Action.REDIRECT_TO_ANY_MEMBER) {
          call.allowAnyMember();
        }
        link.onRefusedAsWrongNode(refusal);
        batch.redirect = refused;
        queue.markForRetry(call, link, refused.id());
      }
      case NARROW_WINDOW -> {
        batch.backOff = true;
        onReplyCacheFull(call, link, refused);
      }
      case SHED -> {
        // The call ends only at its deadline, or a caller that replaces each failed call at once
        // would fail without a pause.
        call.releaseSequence();
        call.stopWaiting();
      }
      case RENEW_SESSION -> {
        if (call.session() == session) {
          session = null; // later commands open a new session
        }
        // A new session could not detect the duplicate of an uncertain attempt.
        if (!call.isCompleted() && !call.mayHaveBeenApplied()) {
          batch.backOff = true;
          queue.renumber(call);
        } else {
          refuseUnlessCompleted(call, refusal);
        }
      }
      case FAIL -> refuseUnlessCompleted(call, refusal);
    }
  }

  private void refuseUnlessCompleted(PendingCall call, Refusal refusal) {
    if (!call.isCompleted()) {
      pending.refuse(call, refusal, leader);
    }
  }

  /// Handles a command that was refused because its session holds too many replies. The replies may
  /// belong to later commands, and the client cannot acknowledge those while this command keeps its
  /// sequence number. The command therefore takes a new number if that is safe.
  private void onReplyCacheFull(
      PendingCall call, NodeConnection link, ClientReply.Refused refused) {
    Objects.requireNonNull(call.session())
        .onReplyCacheFull(call.sentAhead(), (Refusal.Overloaded) refused.refusal());
    if (!call.mayHaveBeenApplied()) {
      queue.renumber(call);
    } else if (call.sentAhead() == 0) {
      // Only a group at feature level 1 refuses the lowest command. It would refuse every retry and
      // every other command of the session until this one timed out.
      pending.complete(
          call,
          new Outcome.Unknown<>(
              "an earlier attempt was not answered, and replies to later commands leave no space "
                  + "for a retry ("
                  + refused.refusal()
                  + "). Raise the group's feature level to 2; see docs/operations/upgrade.md"));
    } else {
      queue.markForRetry(call, link, refused.id());
    }
  }

  private void onHandshakeReply(NodeConnection link, ClientReply reply, BatchSummary batch) {
    Refusal refusal = null;
    if (reply instanceof ClientReply.Founded founded) {
      refusal = pinned.verify(founded.founding());
      link.onHandshakeReply(founded, refusal == null);
    } else if (reply instanceof ClientReply.Refused refused) {
      refusal = refused.refusal();
      if (refusals.mayAnotherNodeServe(link, refusal)) {
        batch.redirect = refused;
      }
    }
    // Without a backoff, the next iteration would repeat a refused handshake at once.
    batch.backOff |= !link.isAccepted();
    boolean unknownGroup = refusal instanceof Refusal.NotServed && !pinned.hasSeenGroup();
    if (link.isAccepted()) {
      pinned.recordAcceptance(link.address);
      router.onHandshakeAccepted(link);
    } else if (refusal instanceof Refusal.OtherFounding || unknownGroup) {
      lastFailure = link.address + " answered " + refusal;
      pinned.recordRejection(link.address, Objects.requireNonNull(refusal));
      router.avoid(link);
    }
  }

  /// Fails all pending calls once every known node has answered that it does not have the client's
  /// group, or has a different group with the same name.
  private void failIfRejectedByAll() {
    Refusal refusal = pinned.refusal();
    if (refusal == null || !pinned.isRejectedByAll(router.addresses())) {
      return;
    }
    pending.refuseAll(refusal);
    queue.clear();
    if (opening != null) {
      // The request may still be in flight, and its reply must not cause a retry.
      opening.complete(new Outcome.NotCommitted<>(refusal, null));
    }
    opening = null;
    // Forget which nodes lacked the group, so that later calls try every node again.
    pinned.clearRejections();
  }

  /// Handles a message that matches no outstanding request: a membership update or a notice that
  /// the node pushed, or a reply that the client stopped waiting for. If such a reply says that the
  /// current session has expired, the session is discarded.
  private void onUnmatchedReply(NodeConnection link, ClientReply reply, BatchSummary batch) {
    if (reply instanceof ClientReply.Members update && pinned.verify(update.founding()) == null) {
      router.updateMembers(update);
    } else if (reply instanceof ClientReply.Done notice && notice.isUnsolicited()) {
      watches.onNotice(link, notice);
    } else if (reply instanceof ClientReply.Refused late
        && RefusalClassifier.showsLaggingFollower(link, late)) {
      batch.redirect = late;
    } else if (session != null
        && reply instanceof ClientReply.Refused refused
        && refused.refusal() instanceof Refusal.SessionExpired gone
        && gone.session() == session.id()) {
      session = null;
    }
  }

  private void redirect(NodeConnection link, ClientReply.Refused refused) {
    lastFailure = link.address + " answered " + refused.refusal();
    leader = refused.leader();
    String hint = RefusalClassifier.usableHint(link, refused);
    if (hint != null && router.isDoubtful(hint)) {
      lastFailure += ", and no connection to the leader at " + hint + " has opened";
    }
    link.onRedirect(refused.refusal());
    router.redirect(link, hint);
  }

  // Shutdown.

  /// Completes all pending calls and closes the session. Later calls are refused immediately.
  void close(String reason) {
    if (closeReason != null) {
      return;
    }
    abortPending(reason);
    NodeConnection link = router.current();
    ClientSession open = session;
    if (link == null || !link.isWritable() || !link.isAccepted() || open == null) {
      router.closeAll();
      return;
    }
    // Best effort, because an unclosed session expires.
    queue.sendNow(
        link,
        new HandshakeOrSessionCall(PendingCall.Kind.CLOSE_SESSION, null, open.closingHeader()));
    router.closeAllButCurrent();
  }

  /// Like [#close], but disconnects without closing the session. Used after an internal error.
  void abort(String reason) {
    abortPending(reason);
    router.closeAll();
  }

  private void abortPending(String reason) {
    closeReason = reason;
    watches.close(reason);
    pending.abortAll(reason, leader);
    queue.clear();
  }

  /// Whether the dispatcher and all its connections are closed.
  boolean isTerminated() {
    return closeReason != null && router.hasNoConnections();
  }
}
