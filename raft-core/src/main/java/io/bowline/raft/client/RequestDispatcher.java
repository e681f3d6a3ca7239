package io.bowline.raft.client;

import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionKey;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's requests, handles the replies, and decides when to retry or give up. Owned by
 * the {@link ClientLoop}.
 *
 * <p>The transport delivers each attempt at most once. An attempt is uncertain from when it is sent
 * until it is definitely refused; a missing reply is never treated as a refusal. A failed command
 * completes as {@code Unknown} if any attempt is uncertain, otherwise as {@code NotCommitted}.
 */
final class RequestDispatcher {
  private final ClientLimits limits;
  private final ConnectionRouter route;

  private final ClientCounters counters;
  private final SendQueue queue;
  private final RandomGenerator random;
  private final PinnedGroupIdentity pinned;
  private final PendingCallTracker pending;

  private long now;
  private @Nullable ClientSession session;
  private @Nullable PendingCall opening;

  /** The request to close the session. Best effort, because an unclosed session expires. */
  private @Nullable PendingCall closing;

  private @Nullable NodeId leader;

  /** The most recent failure, reported in the outcome of a call that times out. */
  private Object trouble = "no node was reached";

  private @Nullable String closedBecause;

  RequestDispatcher(
      ClientLimits limits,
      ConnectionRouter route,
      PinnedGroupIdentity pinned,
      InFlightLimiter budget,
      ClientCounters counters,
      RandomGenerator random) {
    this.limits = limits;
    this.random = random;
    this.route = route;
    this.pinned = pinned;
    this.pending = new PendingCallTracker(limits.timeoutNanos(), budget);
    this.counters = counters;
    this.queue = new SendQueue(limits, counters);
  }

  void begin(long nowNanos) {
    now = nowNanos;
    route.begin(nowNanos);
    queue.begin(nowNanos);
  }

  void accept(PendingCall call) {
    if (pending.isEmpty()) {
      route.resumes();
    }
    pending.add(call);
    String because = closedBecause;
    FoundingId here = pinned.founding();
    if (because != null) {
      pending.giveUpAll(because, leader);
    } else if (here != null
        && call.mode instanceof ReadMode.AtLeast least
        && !least.founding().equals(here)) {
      pending.refuse(call, new Refusal.OtherFounding(least.founding(), here), leader);
    } else {
      queue.add(call);
    }
  }

  /** Handles timeouts and sends queued requests. Runs after the events of each loop iteration. */
  void proceed() {
    pending.endOverdue(now, trouble, pinned.refusal(), leader);
    queue.trim();
    route.dropLingering();
    if (pending.isEmpty() || closedBecause != null) {
      return;
    }
    NodeConnection silent = route.silent();
    if (silent != null) {
      trouble = silent.address + " did not respond";
      queue.repeatAll(silent);
      route.giveUp(silent);
    }
    NodeConnection current = route.current();
    if (current != null) {
      queue.repeatOverdue(current);
    }
    if (session == null && opening == null && queue.needsSession()) {
      opening = new InternalCall(PendingCall.Kind.OPEN_SESSION);
      opening.opens = SessionKey.draw(random);
      queue.addFirst(opening);
    }
    NodeConnection scout = route.scoutToGreet();
    if (scout != null) {
      greet(scout);
    }
    NodeConnection link = route.writable();
    if (link != null && link.greeted) {
      queue.sendOver(link, session);
    } else if (link != null && link.greeting == null) {
      greet(link);
    }
  }

  private void greet(NodeConnection link) {
    queue.greet(link, new InternalCall(PendingCall.Kind.GREET), pinned.founding());
  }

  long untilNextNanos() {
    PendingCall first = pending.first();
    long wait = route.untilNextNanos(first != null);
    return first == null ? wait : Math.min(wait, first.deadlineNanos - now);
  }

  List<PendingCall> takeEnded() {
    return pending.takeEnded();
  }

  // Connection events.

  void opened(NodeConnection link) {
    if (route.opened(link)) {
      greet(link);
    }
  }

  void writable(NodeConnection link) {
    route.writable(link);
  }

  void lost(NodeConnection link, String reason) {
    if (route.lost(link)) {
      trouble = "the connection to " + link.address + " was lost: " + reason;
      queue.repeatAll(link);
    }
  }

  // Reply handling.

  void answered(NodeConnection link, List<ClientReply> replies) {
    link.heard(now);
    boolean done = false;
    boolean leads = false;
    boolean rest = false;
    ClientReply.@Nullable Refused elsewhere = null;
    for (ClientReply reply : replies) {
      PendingCall call = link.inFlight.remove(reply.id());
      if (call == null) {
        unasked(reply);
        continue;
      }
      if (call == closing) {
        route.closeAll();
      } else if (call.kind == PendingCall.Kind.GREET) {
        link.greeting = null;
        Refusal refusal = greeted(link, reply);
        if (refusal != null
            && reply instanceof ClientReply.Refused refused
            && isElsewhere(refusal)) {
          elsewhere = refused;
        }
        rest |= !link.greeted;
      } else if (reply instanceof ClientReply.Done answer) {
        done = true;
        leads |= call.needsLeader();
        done(call, answer);
      } else if (reply instanceof ClientReply.Refused refused) {
        call.uncertain--;
        Refusal refusal = refused.refusal();
        if (refusal instanceof Refusal.NotYet notYet) {
          call.notYet = notYet;
          elsewhere = isAtLeader(link, refused) ? elsewhere : refused;
          queue.repeat(call, link, reply.id());
        } else if (isElsewhere(refusal)) {
          elsewhere = refused;
          queue.repeat(call, link, reply.id());
        } else {
          rest |= refused(call, link, refused);
        }
      } else if (reply instanceof ClientReply.Unknown unknown) {
        trouble = unknown.reason();
        rest = true;
        queue.repeat(call, link, reply.id());
      }
    }
    if (done) {
      route.succeeded(link, leads);
      pinned.forgive();
    }
    turn(link, elsewhere, rest);
    endIfTurnedAwayByAll();
  }

  /**
   * Whether the refusal came from the leader, in which case no other node is further ahead. The
   * members may know the leader by a different address than this client does.
   */
  private static boolean isAtLeader(NodeConnection link, ClientReply.Refused refused) {
    String hint = refused.leaderAddress();
    return hint != null && (link.hasLed || hint.equals(link.address));
  }

  /**
   * Whether another node might serve the refused request. {@code OtherFounding} from a node with
   * the pinned bootstrap ID is final, because then the query's index belongs to a different group.
   */
  private boolean isElsewhere(Refusal refusal) {
    return refusal instanceof Refusal.NotLeader
        || refusal instanceof Refusal.Closed
        || refusal instanceof Refusal.NotServed
        || refusal instanceof Refusal.NotFounded
        || refusal instanceof Refusal.Unconfirmed
        || (refusal instanceof Refusal.OtherFounding other
            && !other.here().equals(pinned.founding()));
  }

  /**
   * Handles a handshake reply. Returns the refusal, or null if the handshake succeeded or was
   * inconclusive.
   */
  private @Nullable Refusal greeted(NodeConnection link, ClientReply reply) {
    Refusal refusal = null;
    if (reply instanceof ClientReply.Founded founded) {
      refusal = pinned.meet(founded.founding());
      link.greeted = refusal == null;
    } else if (reply instanceof ClientReply.Refused refused) {
      refusal = refused.refusal();
    }
    boolean stranger = refusal instanceof Refusal.NotServed && pinned.founding() == null;
    if (link.greeted) {
      pinned.welcomed(link.address);
      NodeConnection left = route.greeted(link);
      if (left != null) {
        queue.repeatAll(left);
      }
    } else if (refusal instanceof Refusal.OtherFounding || stranger) {
      trouble = link.address + " answered " + refusal;
      pinned.turnedAway(link.address, Objects.requireNonNull(refusal));
      route.shun(link);
    }
    return refusal;
  }

  /** Refuses all pending calls once every known node has reported a different or missing group. */
  private void endIfTurnedAwayByAll() {
    Refusal refusal = pinned.refusal();
    if (refusal == null || !pinned.isTurnedAwayBy(route.addresses())) {
      return;
    }
    pending.refuseAll(refusal);
    queue.clear();
    opening = null;
    pinned.forgive(); // later calls try every node again
  }

  /**
   * Handles a membership update, or a late reply. A late {@code SessionExpired} still invalidates
   * the session.
   */
  private void unasked(ClientReply reply) {
    if (reply instanceof ClientReply.Members news && pinned.meet(news.founding()) == null) {
      route.learn(news);
    } else if (session != null
        && reply instanceof ClientReply.Refused refused
        && refused.refusal() instanceof Refusal.SessionExpired gone
        && gone.session() == session.id()) {
      session = null;
    }
  }

  private void turn(NodeConnection link, ClientReply.@Nullable Refused elsewhere, boolean rest) {
    if (elsewhere != null && link == route.current()) {
      trouble = link.address + " answered " + elsewhere.refusal();
      leader = elsewhere.leader();
      String hint = isHint(link, elsewhere) ? elsewhere.leaderAddress() : null;
      if (!link.address.equals(hint)) {
        queue.repeatAll(link);
      }
      link.follows = link.greeted && elsewhere.refusal() instanceof Refusal.NotLeader;
      route.redirect(link, hint);
    } else if (rest && link == route.current()) {
      route.pause();
    }
    queue.repeatFirst();
  }

  /**
   * Whether the refusal's leader hint is usable. A closed node's hint is stale, unless the node was
   * the leader and names its successor.
   */
  private static boolean isHint(NodeConnection link, ClientReply.Refused refused) {
    Refusal refusal = refused.refusal();
    if (refusal instanceof Refusal.Closed) {
      return link.hasLed && !link.address.equals(refused.leaderAddress());
    }
    return refusal instanceof Refusal.NotLeader
        || refusal instanceof Refusal.NotYet
        || refusal instanceof Refusal.Unconfirmed;
  }

  private void done(PendingCall call, ClientReply.Done answer) {
    if (call.ended()) {
      return;
    }
    FoundingId founding = Objects.requireNonNull(pinned.founding());
    Outcome<Payload> outcome = new Outcome.Committed<>(founding, answer.index(), answer.reply());
    if (call == opening) {
      call.outcome = outcome;
      opening = null;
      session =
          new ClientSession(
              answer.index(), Objects.requireNonNull(call.opens), limits.maxInFlight());
      counters.sessions.incrementAndGet();
    } else {
      pending.end(call, outcome);
    }
  }

  /** Retries or completes a refused call. Returns whether the client should back off. */
  private boolean refused(PendingCall call, NodeConnection link, ClientReply.Refused refused) {
    Refusal refusal = refused.refusal();
    trouble = refusal;
    if (refusal.retryable() || call == opening) {
      queue.repeat(call, link, refused.id());
      return true;
    }
    if (refusal instanceof Refusal.SessionExpired && call.session == session) {
      session = null; // later commands open a new session
    }
    if (!call.ended() && canBeRenumbered(call, refusal)) {
      Objects.requireNonNull(call.session).ended(call);
      queue.renumber(call);
      return true;
    }
    if (!call.ended()) {
      pending.refuse(call, refusal, leader);
    }
    return false;
  }

  /**
   * Whether the command can move to a new session: its own expired and no attempt can have been
   * applied.
   */
  private static boolean canBeRenumbered(PendingCall call, Refusal refusal) {
    return refusal instanceof Refusal.SessionExpired
        && call.session != null
        && !call.mayHaveBeenApplied();
  }

  // Shutdown.

  /** Completes all pending calls and closes the session. Later calls are refused immediately. */
  void close(String because) {
    if (closedBecause != null) {
      return;
    }
    endAll(because);
    NodeConnection link = route.current();
    ClientSession open = session;
    if (link == null || !link.writable || !link.greeted || open == null) {
      route.closeAll();
      return;
    }
    closing = new InternalCall(PendingCall.Kind.CLOSE_SESSION);
    closing.session = open;
    queue.sendNow(link, closing);
    route.closeAllButCurrent();
  }

  /**
   * Like {@link #close}, but disconnects without closing the session. Used after an internal error.
   */
  void breakOff(String because) {
    endAll(because);
    route.closeAll();
  }

  private void endAll(String because) {
    closedBecause = because;
    pending.giveUpAll(because, leader);
    queue.clear();
  }

  /** Whether the dispatcher and all its connections are closed. */
  boolean isOver() {
    return closedBecause != null && route.isOver();
  }
}
