package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.net.ReconnectBackoff;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One of this host's connections to a peer: dials, and dials again after a pause that grows. A new
 * channel for each attempt looks the name up anew and knows no back-off of its own. Where the peer
 * does not answer under one of its addresses, the next attempt goes to the next one.
 */
final class PeerDialer {
  private static final GuardedLogger log = GuardedLogger.of(PeerDialer.class);

  /** What has lived so long may be dialled at once when it ends; what dies young may not. */
  private static final long LIVED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final TransportContext context;
  private final NodeId peer;
  private final ConnectionKind kind;
  private final ReconnectBackoff backoff = new ReconnectBackoff();
  private final Set<GroupId> groups;
  private volatile @Nullable OutboundPeerStream attempt;

  /** All that follows is guarded by this. */
  private List<String> addresses;

  private int at;

  /** No attempt went to that address yet: the end of an earlier one says nothing of it. */
  private boolean untried;

  private String toldAddress = "";
  private long dialledNanos;
  private @Nullable Long openedNanos;
  private @Nullable Long nudgedNanos;
  private int pauses;
  private boolean pausing;
  private boolean lost;
  private boolean closed;

  /**
   * Not dialled yet.
   *
   * @param addresses at least one; the first is where the peer should be
   * @param groups of which the peer is a member; changes, and then {@link #refresh} is called
   */
  PeerDialer(
      TransportContext context,
      NodeId peer,
      List<String> addresses,
      ConnectionKind kind,
      Set<GroupId> groups) {
    this.groups = groups;
    this.context = context;
    this.peer = peer;
    this.addresses = addresses;
    this.kind = kind;
  }

  NodeId peer() {
    return peer;
  }

  Set<GroupId> groups() {
    return groups;
  }

  /** The host or the peer has that group now, or no longer: says hello or takes leave. */
  void refresh(GroupId group) {
    OutboundPeerStream current = attempt;
    if (current != null) {
      current.refresh(group);
    }
  }

  /** Its stream, if the peer has said hello. */
  Optional<OutboundPeerStream> open() {
    return Optional.ofNullable(attempt).filter(current -> current.peer() != null);
  }

  /** Other addresses; what stands where the peer is not any more is given up. */
  void addresses(List<String> now) {
    OutboundPeerStream misled;
    synchronized (this) {
      if (addresses.equals(now)) {
        return;
      }
      OutboundPeerStream current = attempt;
      int known = current == null ? -1 : now.indexOf(current.address());
      if (known > 0 && openedNanos == null && !now.get(0).equals(addresses.get(0))) {
        known = -1; // it has moved, and has not answered where it is looked for
      }
      misled = known < 0 ? current : null;
      addresses = now;
      at = Math.max(known, 0);
      untried = known < 0;
    }
    backoff.reset();
    if (misled != null) {
      misled.abort("another address");
    } else {
      dialNow();
    }
  }

  /** Dials, if it is time; whatever is thrown there is one failed attempt. */
  void dial() {
    OutboundPeerStream next = null;
    try {
      synchronized (this) {
        if (closed || attempt != null) {
          return;
        }
        pausing = false;
        untried = false;
        openedNanos = null;
        dialledNanos = context.nanoTime();
        next = new OutboundPeerStream(context, this, kind, addresses.get(at));
        attempt = next;
      }
      next.dial();
    } catch (RuntimeException | Error e) {
      context.warnings.warn(
          "a peer cannot be dialled", peer, groups, InputBounds.text(e.toString()));
      if (next == null) {
        dialAgain();
      } else {
        try {
          next.abort("it could not be dialled");
        } finally {
          ended(next);
        }
      }
    }
  }

  /**
   * The peer is there, for it has dialled us: no need to wait out a pause. Not more often than the
   * longest pause is: two that lose each other at once would keep each other dialling.
   */
  void nudge() {
    synchronized (this) {
      long now = context.nanoTime();
      if (!pausing || (nudgedNanos != null && now - nudgedNanos < ReconnectBackoff.LONGEST_NANOS)) {
        return;
      }
      nudgedNanos = now;
    }
    dialNow();
  }

  private void dialNow() {
    context.after(0, this::dial); // not here: to make a channel takes its time
  }

  /** The peer said hello. */
  void opened(OutboundPeerStream by) {
    boolean back;
    String stored;
    boolean elsewhere;
    synchronized (this) {
      openedNanos = context.nanoTime();
      back = lost;
      lost = false;
      stored = addresses.get(0);
      elsewhere =
          !by.address().equals(stored)
              && !by.address().equals(toldAddress)
              && kind == ConnectionKind.CONTROL;
      toldAddress = by.address();
    }
    if (elsewhere) {
      context.warnings.warn(
          "a peer is not at its stored address",
          peer,
          groups,
          peer
              + " answers at "
              + by.address()
              + ", its stored address is "
              + stored
              + ": change it in the membership");
    } else if (back && kind == ConnectionKind.CONTROL) {
      log.about(context.local.node(), null)
          .info(
              "peer is back",
              "peer",
              peer,
              "groups",
              ThrottledWarnings.named(groups),
              "address",
              by.address());
    }
  }

  /** An attempt has ended; another one follows. */
  void ended(OutboundPeerStream over) {
    synchronized (this) {
      if (attempt != over) {
        return;
      }
      attempt = null;
      lost = true;
      if (openedNanos != null && context.nanoTime() - openedNanos >= LIVED_NANOS) {
        backoff.reset();
      }
    }
    dialAgain();
  }

  /** An attempt into the void has taken its time already: the pause counts from its beginning. */
  private void dialAgain() {
    long pauseNanos;
    int pause;
    synchronized (this) {
      if (closed) {
        return;
      }
      if (openedNanos == null && !untried) {
        at = (at + 1) % addresses.size();
      }
      pausing = true;
      pause = ++pauses;
      pauseNanos =
          Math.max(
              backoff.nextNanos() - (context.nanoTime() - dialledNanos),
              ReconnectBackoff.SHORTEST_NANOS);
    }
    context.after(pauseNanos, () -> dialAfter(pause));
  }

  /** Unless somebody else has cut that pause short. */
  private void dialAfter(int pause) {
    synchronized (this) {
      if (pause != pauses) {
        return;
      }
    }
    dial();
  }

  void close() {
    OutboundPeerStream current;
    synchronized (this) {
      closed = true;
      current = attempt;
    }
    if (current != null) {
      current.abort("closed");
    }
    if (kind == ConnectionKind.CONTROL) {
      context.departures.forget(peer);
    }
  }
}
