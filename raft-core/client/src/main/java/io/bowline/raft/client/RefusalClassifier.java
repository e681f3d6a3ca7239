package io.bowline.raft.client;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.internal.LimitNames;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.watch.WatchProtocol;
import org.jspecify.annotations.Nullable;

/// Decides what a node's refusal means. It changes no state; [RequestDispatcher] acts on its
/// decisions. Owned by the client loop.
final class RefusalClassifier {
  enum Action {
    /// Retry at the same node at once, because the node has already waited.
    RETRY,

    /// Back off, and retry at the same node.
    BACK_OFF,

    /// Retry at the leader that the refusal names, or else back off and try the next address.
    REDIRECT,

    /// Like [#REDIRECT], but the query becomes a read that any member can serve.
    REDIRECT_TO_ANY_MEMBER,

    /// Back off, and narrow the session's window, because its reply cache is full.
    NARROW_WINDOW,

    /// Do not retry the command, and let it time out.
    SHED,

    /// Retry in a new session, unless an attempt is uncertain.
    RENEW_SESSION,

    /// End the call, because every retry would be refused too, as after `Invalid`.
    FAIL;

    /// Whether the refusal explains a later timeout. A redirect is described with its node.
    boolean describesCall() {
      return this != RETRY && this != REDIRECT && this != REDIRECT_TO_ANY_MEMBER;
    }
  }

  private final PinnedGroupIdentity pinned;
  private final ConnectionRouter router;
  private final PendingCallTracker pending;

  RefusalClassifier(
      PinnedGroupIdentity pinned, ConnectionRouter router, PendingCallTracker pending) {
    this.pinned = pinned;
    this.router = router;
    this.pending = pending;
  }

  /// Returns the first action whose rule applies. The call must have counted the refusal.
  Action classify(PendingCall call, NodeConnection link, ClientReply.Refused refused, long now) {
    Refusal refusal = refused.refusal();
    if (refusal instanceof Refusal.NotYet) {
      // No other node has applied more than the leader.
      return isFromLeader(link, refused) ? Action.RETRY : Action.REDIRECT;
    }
    if (refusal instanceof Refusal.Unconfirmed
        && call.kind == PendingCall.Kind.QUERY
        && call.needsLeader()
        && router.addresses().size() > 1) {
      // The leader cannot read its own state. A follower's answer is just as linearizable.
      return Action.REDIRECT_TO_ANY_MEMBER;
    }
    if (mayAnotherNodeServe(link, refusal)) {
      return Action.REDIRECT;
    }
    if (refusal instanceof Refusal.Overloaded over
        && call.session() != null
        && link.awaits(call, refused.id())) {
      if (over.limit().equals(LimitNames.MAX_REPLY_BYTES)
          || over.limit().equals(LimitNames.MAX_REPLIES_PER_SESSION)) {
        return Action.NARROW_WINDOW;
      }
      // Retries of a command that would wait too long hold back newer commands, until those are too
      // late as well. The client therefore retries only its newest command, and those with an
      // uncertain attempt. A client whose calls end in time is only a bystander, and sheds nothing.
      if (over.limit().equals(LimitNames.QUEUE_MILLIS)
          && pending.hasRecentTimeout(now)
          && !call.mayHaveBeenApplied()
          && !call.isNewestOfSession()) {
        return Action.SHED;
      }
    }
    // Overloaded, DiskFull, Overwritten and TimedOut are temporary, and no other node can help. The
    // request for a session is retried after any refusal, because commands wait for it.
    if ((refusal.retryable() && !WatchProtocol.isLimitReached(refusal))
        || (call.kind == PendingCall.Kind.OPEN_SESSION && !call.isCompleted())) {
      return Action.BACK_OFF;
    }
    return refusal instanceof Refusal.SessionExpired && call.session() != null
        ? Action.RENEW_SESSION
        : Action.FAIL;
  }

  /// Whether another node might serve the refused request. An `OtherFounding` refusal means that
  /// the request and the node refer to different groups with the same name. Another node can help
  /// only if this node is in the wrong group. Otherwise the query asked for a log index of the
  /// wrong group, and every node would refuse it.
  boolean mayAnotherNodeServe(NodeConnection link, Refusal refusal) {
    FoundingId expected = pinned.bootstrapId() == null ? link.reportedId() : pinned.bootstrapId();
    return refusal instanceof Refusal.NotLeader
        || refusal instanceof Refusal.Closed
        || refusal instanceof Refusal.NotServed
        || refusal instanceof Refusal.NotFounded
        || refusal instanceof Refusal.Unconfirmed
        || (refusal instanceof Refusal.OtherFounding other && !other.here().equals(expected));
  }

  /// Whether the refusal of a read that has already timed out is a reason to leave its node. A
  /// follower waits for as long as the read allows, so with a short timeout every refusal is late.
  static boolean showsLaggingFollower(NodeConnection link, ClientReply.Refused late) {
    return (late.refusal() instanceof Refusal.NotYet
            || late.refusal() instanceof Refusal.Unconfirmed)
        && !link.servedAsLeader()
        && !isFromLeader(link, late);
  }

  /// Comparing with the leader address in the refusal is not enough, because this client may reach
  /// the leader at a different address than the members do.
  private static boolean isFromLeader(NodeConnection link, ClientReply.Refused refused) {
    String hint = refused.leaderAddress();
    return hint != null && (link.servedAsLeader() || hint.equals(link.address));
  }

  /// Returns the leader address in a refusal if the client should follow it, or null. A node that
  /// is shutting down may name an outdated leader, so it is believed only if it was the leader
  /// itself and names its successor.
  static @Nullable String usableHint(NodeConnection link, ClientReply.Refused refused) {
    Refusal refusal = refused.refusal();
    String hint = refused.leaderAddress();
    boolean isUsable =
        refusal instanceof Refusal.NotLeader
            || refusal instanceof Refusal.NotYet
            || refusal instanceof Refusal.Unconfirmed
            || (refusal instanceof Refusal.Closed
                && link.servedAsLeader()
                && !link.address.equals(hint));
    return isUsable ? hint : null;
  }
}
