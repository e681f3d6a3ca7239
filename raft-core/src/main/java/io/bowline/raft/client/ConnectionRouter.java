package io.bowline.raft.client;

import io.bowline.raft.model.ClientReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node to send requests to and manages the connections for one {@link
 * RequestDispatcher}.
 *
 * <p>The current connection goes to the presumed leader or to the node used for reads. Earlier
 * connections linger while they have unanswered requests. Owned by the client loop.
 */
final class ConnectionRouter {
  /**
   * Consecutive redirects allowed per known address before each further redirect incurs a backoff.
   */
  private static final int REDIRECTS_BEFORE_BACKOFF = 2;

  /**
   * How long, in multiples of the attempt timeout, a search for the leader skips failed addresses
   * that belong to no member. Long enough for an election to finish.
   */
  private static final int MEMBER_SEARCH_TIMEOUTS = 3;

  private final ClientLimits limits;
  private final ClientTransport transport;
  private final ClientLoop loop;
  private final ClientCounters counters;

  /** The preferred node for reads, or null if this router follows the leader. */
  private final @Nullable PreferredReadNode preferred;

  private final @Nullable StandbyConnections standby;
  private final LeaderCache leaders;
  private final RetryPolicy retries;
  private final List<NodeConnection> lingering = new ArrayList<>();
  private @Nullable NodeConnection current;
  private long now;
  private long pauseUntilNanos;
  private int redirectsInARow;

  /** The address of the last lost connection. Cleared when a request succeeds. */
  private @Nullable String lastLostAddress;

  ConnectionRouter(
      ClientLimits limits,
      @Nullable PreferredReadNode preferred,
      ClientTransport transport,
      ClientLoop loop,
      RandomGenerator random,
      ClientCounters counters,
      long nowNanos) {
    this.limits = limits;
    this.transport = transport;
    this.loop = loop;
    this.counters = counters;
    this.preferred = preferred;
    this.standby =
        limits.standby() && preferred == null
            ? new StandbyConnections(random, limits.attemptTimeoutNanos(), nowNanos)
            : null;
    List<String> given =
        preferred == null
            ? limits.addresses()
            : Stream.concat(Stream.of(preferred.address), limits.addresses().stream())
                .distinct()
                .toList();
    this.leaders =
        new LeaderCache(
            given,
            preferred == null ? random.nextInt(given.size()) : 0,
            MEMBER_SEARCH_TIMEOUTS * limits.attemptTimeoutNanos());
    this.retries = new RetryPolicy(random, limits.backOffNanos(), limits.maxBackOffNanos());
    this.now = nowNanos;
    this.pauseUntilNanos = nowNanos;
  }

  void beginIteration(long nowNanos) {
    now = nowNanos;
  }

  /**
   * Resets the backoff when a call arrives after an idle period, so that old failures do not delay
   * it.
   */
  void resetStaleBackoff() {
    if (now - pauseUntilNanos > limits.maxBackOffNanos()) {
      retries.reset();
    }
  }

  @Nullable NodeConnection current() {
    return current;
  }

  /**
   * Returns the connection to send on, or null if none is writable yet. Starts connecting if
   * necessary.
   */
  @Nullable NodeConnection writable() {
    if (pauseUntilNanos - now > 0) {
      return null;
    }
    NodeConnection link = current;
    if (link == null) {
      link = switchTo(leaders.target());
    } else if (standby != null && link.servedAsLeader) {
      for (String member : standby.refreshIfDue(leaders.members(), link.address, now)) {
        NodeConnection idle = new NodeConnection(member, false, loop, now);
        standby.keep(idle);
        connect(idle);
      }
    }
    return link.writable ? link : null;
  }

  private NodeConnection switchTo(String address) {
    NodeConnection idle = standby == null ? null : standby.take(address, now);
    NodeConnection next =
        idle == null ? new NodeConnection(address, preferred != null, loop, now) : idle;
    next.forgetRole();

    current = next;
    if (idle == null) {
      connect(next);
    }
    return next;
  }

  /**
   * Returns the probe connection to the preferred read node if it is ready for its handshake. Opens
   * a probe when a retry of that node is due.
   */
  @Nullable NodeConnection probeAwaitingHandshake() {
    if (preferred == null || current == null || current.address.equals(preferred.address)) {
      return null;
    }
    if (preferred.isDue(now)) {
      NodeConnection next = new NodeConnection(preferred.address, true, loop, now);
      preferred.startProbe(next);
      connect(next);
    }
    NodeConnection probe = preferred.probe();
    return probe != null && probe.writable && probe.inFlight.next() == 1 ? probe : null;
  }

  private void connect(NodeConnection link) {
    counters.connects.incrementAndGet();
    try {
      link.connect(transport);
    } catch (RuntimeException refused) { // an invalid address, possibly from a leader hint
      link.closed("cannot connect: " + refused);
    }
  }

  /**
   * Marks the connection open. Returns true for a standby connection, which should handshake now so
   * that its first call need not wait.
   */
  boolean opened(NodeConnection link) {
    if (!link.closed) {
      link.open = true;
      link.writable = true;
    }
    return link.open && standby != null && standby.holds(link);
  }

  void writable(NodeConnection link) {
    link.writable = link.open && !link.closed;
  }

  /**
   * Records a successful handshake. If it was the probe of the preferred read node, switches to
   * that node and returns the previous connection; otherwise returns null.
   */
  @Nullable NodeConnection onHandshake(NodeConnection link) {
    leaders.answered(link.address);
    if (preferred == null || !preferred.completeProbe(link)) {
      return null;
    }
    NodeConnection left = current;
    if (left != null) {
      leave(left);
    }
    current = link;
    leaders.confirmed(link.address);
    leaders.follow(link.address, now);
    return left;
  }

  void updateMembers(ClientReply.Members update) {
    leaders.members(update.index(), update.addresses());
  }

  /**
   * Records successful replies. {@code leads} is true if one of them could only come from a leader.
   */
  void succeeded(NodeConnection link, boolean leads) {
    if (!leads && link.leaderRequest != 0) {
      return; // the leader search continues with its current backoff
    }
    redirectsInARow = 0;
    lastLostAddress = null;
    retries.reset();
    leaders.confirmed(link.address);
    if (preferred != null && link == current && link.address.equals(preferred.address)) {
      preferred.served();
    }
    if (!leads) {
      return;
    }
    link.probing = false;
    link.servedAsLeader = true;
    if (link == current) {
      counters.recordLeader(link.address);
    } else if (current == null) {
      leaders.follow(link.address, now); // the node had timed out but is still the leader
    }
  }

  /** Backs off without switching connections. */
  void pause() {
    pauseUntilNanos = now + retries.backOffNanos();
  }

  private void pauseSearch() {
    pauseUntilNanos = now + retries.searchNanos();
  }

  /**
   * Follows a usable leader hint immediately; otherwise backs off and moves to the next address.
   */
  void redirect(NodeConnection from, @Nullable String hint) {
    if (from.address.equals(hint)) {
      pauseSearch(); // the node is the leader but is not ready yet
      return;
    }
    leave(from);
    if (!leaders.follow(hint, now)) {
      leaders.rotate(now);
      pauseSearch();
      return;
    }
    counters.redirects.incrementAndGet();
    if (++redirectsInARow > REDIRECTS_BEFORE_BACKOFF * leaders.addresses().size()) {
      pause(); // the nodes are redirecting in a cycle
    }
  }

  /** Records a closed connection and returns whether it was the current one. */
  boolean onClosed(NodeConnection link) {
    link.open = false;
    link.writable = false;
    link.closed = true;
    if (link != current) {
      lingering.remove(link);
      if (standby != null) {
        standby.remove(link);
      }
      return false;
    }
    // If the connection broke only once, the node may still be healthy, so keep following
    // redirects to it. If it broke twice in a row, ignore those redirects for a while.
    boolean again = link.address.equals(lastLostAddress);
    lastLostAddress = link.address;
    suspectAndRotate(link, again ? limits.maxBackOffNanos() : 0);
    return true;
  }

  /**
   * Returns the current connection if it has waited a full attempt timeout to open or for any
   * reply; otherwise null.
   */
  @Nullable NodeConnection unresponsiveConnection() {
    NodeConnection link = current;
    return link != null
            && link.isWaiting()
            && now - link.silentSinceNanos >= limits.attemptTimeoutNanos()
        ? link
        : null;
  }

  /**
   * Abandons an unresponsive connection. Ignores hints to its node for a while, because other nodes
   * may not have noticed the failure.
   */
  void abandon(NodeConnection link) {
    leave(link);
    suspectAndRotate(link, limits.attemptTimeoutNanos());
  }

  /** Leaves a node that will not serve this client for now. */
  void avoid(NodeConnection link) {
    if (link == current) {
      leave(link);
      suspectAndRotate(link, limits.attemptTimeoutNanos());
    }
  }

  /** Returns all known addresses. */
  Collection<String> addresses() {
    return leaders.addresses();
  }

  private void suspectAndRotate(NodeConnection link, long suspicionNanos) {
    current = null;
    pauseSearch();
    leaders.suspect(link.address, Math.max(pauseUntilNanos, now + suspicionNanos));
    leaders.rotate(now);
  }

  private void leave(NodeConnection link) {
    current = null;
    if (link.inFlight.isEmpty()) {
      release(link);
    } else {
      link.lingerUntilNanos = now + limits.attemptTimeoutNanos();
      lingering.add(link);
    }
  }

  private void release(NodeConnection link) {
    if (standby != null && link.repliedNotLeader && link.inFlight.isEmpty()) {
      standby.keep(link);
    } else {
      link.close();
    }
  }

  /**
   * Closes earlier connections that were kept open for late replies, once they have no unanswered
   * requests or have timed out.
   */
  void dropLingering() {
    if (preferred != null && preferred.untilNextNanos(now) <= 0) {
      preferred.closeProbe();
    }
    Iterator<NodeConnection> links = lingering.iterator();
    while (links.hasNext()) {
      NodeConnection link = links.next();
      if (link.inFlight.isEmpty() || link.lingerUntilNanos - now <= 0) {
        links.remove();
        release(link);
      }
    }
  }

  void closeAll() {
    closeStandby();
    if (preferred != null) {
      preferred.closeProbe();
    }
    NodeConnection link = current;
    if (link != null) {
      leave(link);
    }
    lingering.forEach(NodeConnection::close);
    lingering.clear();
  }

  /** Closes all connections except the current one, which may linger for a final reply. */
  void closeAllButCurrent() {
    closeStandby();
    lingering.forEach(NodeConnection::close);
    lingering.clear();
    NodeConnection link = current;
    if (link != null) {
      leave(link);
    }
  }

  private void closeStandby() {
    if (standby != null) {
      standby.close();
    }
  }

  /** Whether no current or lingering connection remains. */
  boolean hasNoConnections() {
    return current == null && lingering.isEmpty();
  }

  /** Returns nanoseconds until the next deadline. {@code working} is true if calls are pending. */
  long untilNextNanos(boolean working) {
    long wait = preferred == null ? Long.MAX_VALUE : preferred.untilNextNanos(now);
    for (NodeConnection link : lingering) {
      wait = Math.min(wait, link.lingerUntilNanos - now);
    }
    if (!working) {
      return wait;
    }
    if (pauseUntilNanos - now > 0) {
      wait = Math.min(wait, pauseUntilNanos - now);
    }
    NodeConnection link = current;
    if (link != null && link.isWaiting()) {
      wait = Math.min(wait, link.silentSinceNanos + limits.attemptTimeoutNanos() - now);
      PendingCall oldest = link.inFlight.get(link.inFlight.lowest());
      if (oldest != null) {
        wait = Math.min(wait, oldest.retryAtNanos(limits.attemptTimeoutNanos()) - now);
      }
    }
    return wait;
  }
}
