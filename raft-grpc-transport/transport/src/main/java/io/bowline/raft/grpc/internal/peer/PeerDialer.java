package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.net.DialTimeout;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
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

/// Maintains one outgoing connection to a peer, reconnecting with exponential backoff. Each attempt
/// uses a new channel, which resolves the name again and avoids gRPC's own backoff. If the peer
/// does not answer at one address, the next attempt tries the next address. Thread-safe.
final class PeerDialer {
  private static final GuardedLogger log = GuardedLogger.of(PeerDialer.class);

  /// The backoff is reset only after a connection has stayed up for this long.
  private static final long STABLE_CONNECTION_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// How long a peer that has shut down cleanly may take to restart before it is reported.
  private static final long RESTART_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final TransportContext context;
  private final NodeId peer;
  private final ConnectionKind kind;
  private final ReconnectBackoff backoff = new ReconnectBackoff();
  private final Set<GroupId> groups;
  private volatile @Nullable OutboundPeerStream attempt;

  /// This field and those below are guarded by this object's lock.
  private List<String> addresses;

  private int addressIndex;
  private int timeoutSeconds = DialTimeout.INITIAL_SECONDS;

  /// Whether the currently selected address of the peer has not been tried yet. If so, the failure
  /// of an attempt on a previous address must not advance the selection past it.
  private boolean untried;

  private String lastConnectedAddress = "";
  private long attemptStartNanos;
  private @Nullable Long openedNanos;
  private @Nullable Long lastSkipNanos;
  private @Nullable Long shutdownNanos;
  private int backoffGeneration;
  private boolean backingOff;
  private boolean lost;
  private boolean closed;

  /// Creates a dialer without connecting.
  ///
  /// @param addresses one or more addresses, with the preferred one first
  /// @param groups a live view of the peer's groups; call [#refresh] after it changes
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

  synchronized int timeoutSeconds() {
    return timeoutSeconds;
  }

  synchronized void extendTimeout() {
    timeoutSeconds = DialTimeout.next(timeoutSeconds);
  }

  NodeId peer() {
    return peer;
  }

  Set<GroupId> groups() {
    return groups;
  }

  /// Attaches the group to the current stream or detaches it. Call when the group opens on this
  /// host, or gains or loses this peer.
  void refresh(GroupId group) {
    OutboundPeerStream current = attempt;
    if (current != null) {
      current.refresh(group);
    }
  }

  /// Returns the current stream to the peer, or empty if there is none that has completed its
  /// handshake.
  Optional<OutboundPeerStream> openStream() {
    return Optional.ofNullable(attempt).filter(current -> current.peer() != null);
  }

  /// Replaces the peer's addresses, and aborts a connection to an address that is now outdated.
  void setAddresses(List<String> now) {
    OutboundPeerStream outdated;
    synchronized (this) {
      if (addresses.equals(now)) {
        return;
      }
      OutboundPeerStream current = attempt;
      int known = current == null ? -1 : now.indexOf(current.address());
      if (known > 0 && openedNanos == null && !now.getFirst().equals(addresses.getFirst())) {
        known = -1; // Abandon the unfinished attempt in favor of the new preferred address.
      }
      outdated = known < 0 ? current : null;
      addresses = now;
      addressIndex = Math.max(known, 0);
      untried = known < 0;
    }
    backoff.reset();
    if (outdated != null) {
      outdated.abort("the peer's address changed");
    } else {
      dialNow();
    }
  }

  /// Starts an attempt unless one is active or the dialer is closed. An exception counts as a
  /// failed attempt.
  void dial() {
    OutboundPeerStream next = null;
    try {
      synchronized (this) {
        if (closed || attempt != null) {
          return;
        }
        backingOff = false;
        untried = false;
        openedNanos = null;
        attemptStartNanos = context.nanoTime();
        next = new OutboundPeerStream(context, this, kind, addresses.get(addressIndex));
        attempt = next;
      }
      next.dial();
    } catch (RuntimeException | Error e) {
      context.warnings.warn(
          "cannot connect to a peer",
          peer,
          openGroups(),
          NetworkInputChecks.sanitize(e.toString()));
      if (next == null) {
        scheduleReconnect();
      } else {
        try {
          next.abort("the connection attempt failed");
        } finally {
          onEnded(next);
        }
      }
    }
  }

  /// Reconnects without waiting for the backoff to end, because an incoming connection shows that
  /// the peer is up. This happens at most once per maximum backoff interval. Otherwise two nodes
  /// whose connections keep failing would trigger each other's reconnects without pause.
  void skipBackoff() {
    synchronized (this) {
      long now = context.nanoTime();
      if (!backingOff
          || (lastSkipNanos != null && now - lastSkipNanos < ReconnectBackoff.MAX_NANOS)) {
        return;
      }
      lastSkipNanos = now;
    }
    dialNow();
  }

  private void dialNow() {
    context.after(0, this::dial); // Creating a channel is slow, so use the timer thread.
  }

  /// Records that the connection attempt succeeded: the peer has answered the handshake.
  void onOpened(OutboundPeerStream stream) {
    boolean reconnected;
    String stored;
    boolean elsewhere;
    synchronized (this) {
      openedNanos = context.nanoTime();
      reconnected = lost;
      timeoutSeconds = DialTimeout.INITIAL_SECONDS;
      lost = false;
      shutdownNanos = null;
      stored = addresses.getFirst();
      elsewhere =
          !stream.address().equals(stored)
              && !stream.address().equals(lastConnectedAddress)
              && kind == ConnectionKind.CONTROL;
      lastConnectedAddress = stream.address();
    }
    if (elsewhere) {
      context.warnings.warn(
          "a peer is not at its stored address",
          peer,
          openGroups(),
          peer
              + " answers at "
              + stream.address()
              + ", its stored address is "
              + stored
              + ": change it in the membership");
    } else if (reconnected && kind == ConnectionKind.CONTROL) {
      log.withContext(context.local.node(), null)
          .info(
              "peer is back",
              "peer",
              peer,
              "groups",
              ThrottledWarnings.summarizeGroups(openGroups()),
              "address",
              stream.address());
    }
  }

  /// Records that the peer has closed an established stream deliberately.
  synchronized void onPeerShutdown() {
    shutdownNanos = context.nanoTime();
  }

  /// Warns that the peer is unreachable, unless it is probably restarting.
  void reportUnreachable(String reason) {
    synchronized (this) {
      if (shutdownNanos != null && context.nanoTime() - shutdownNanos < RESTART_NANOS) {
        return;
      }
    }
    context.warnings.warn("peer gone", peer, openGroups(), reason);
  }

  /// Returns the groups to name in logs. A host also lists peers under names that are no groups.
  List<GroupId> openGroups() {
    return groups.stream().filter(context.groups::contains).toList();
  }

  /// Schedules a reconnect after an attempt has ended.
  void onEnded(OutboundPeerStream stream) {
    synchronized (this) {
      if (attempt != stream) {
        return;
      }
      attempt = null;
      lost = true;
      if (openedNanos != null && context.nanoTime() - openedNanos >= STABLE_CONNECTION_NANOS) {
        backoff.reset();
      }
    }
    scheduleReconnect();
  }

  /// Schedules the next connection attempt. The backoff delay is measured from the start of the
  /// failed attempt, so time spent waiting for that attempt to time out counts towards it.
  private void scheduleReconnect() {
    long pauseNanos;
    int generation;
    synchronized (this) {
      if (closed) {
        return;
      }
      if (openedNanos == null && !untried) {
        addressIndex = (addressIndex + 1) % addresses.size();
      }
      backingOff = true;
      generation = ++backoffGeneration;
      pauseNanos =
          Math.max(
              backoff.nextNanos() - (context.nanoTime() - attemptStartNanos),
              ReconnectBackoff.MIN_NANOS);
    }
    context.after(pauseNanos, () -> onBackoffElapsed(generation));
  }

  /// Reconnects when a backoff timer fires, unless a newer timer has been started in the meantime.
  private void onBackoffElapsed(int generation) {
    synchronized (this) {
      if (generation != backoffGeneration) {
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
      context.exitDetector.forget(peer);
    }
  }
}
