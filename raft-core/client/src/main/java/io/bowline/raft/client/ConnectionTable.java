package io.bowline.raft.client;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Holds every connection of one [ConnectionRouter], each in exactly one [Role], and closes those
/// whose role has ended. Owned by the client loop.
final class ConnectionTable {
  /// Why the client keeps a connection. A connection in any role may be closed.
  enum Role {
    /// Carries new requests. At most one connection has this role.
    CURRENT,

    /// The client has left the node, but still collects late replies: for one `attemptTimeout`, or
    /// up to nine if the node may be a slow leader. A pending query or a watch also keeps it open.
    LINGERING,

    /// The client has dialled, but does not wait. Once open, the connection replaces a current one
    /// that is still dialling. On a long link a dial can exceed `attemptTimeout`, so if the client
    /// closed it when it tried the next address, none would ever open.
    SPARE,

    /// An idle connection to a follower, at most one to each. It saves the dial and the handshake
    /// if that member becomes the leader.
    STANDBY,

    /// Tests, for one `attemptTimeout`, whether the preferred node for reads is back.
    TRIAL;

    private boolean expires() {
      return this != CURRENT && this != STANDBY;
    }

    private boolean mayBecome(Role next) {
      return switch (this) {
        case CURRENT -> next == LINGERING || next == SPARE || next == STANDBY;
        case LINGERING -> next == CURRENT || next == STANDBY;
        case SPARE, STANDBY, TRIAL -> next == CURRENT;
      };
    }
  }

  /// The additional attempt timeouts for which the connection to an unresponsive node stays open
  /// while a call sent on it has no outcome. The node may be a slow leader, which would answer
  /// every retry just as late. The limit also bounds the number of such connections.
  private static final int MAX_LINGER_EXTENSIONS = 8;

  /// A spare's lifetime in attempt timeouts. It bounds their number, even if no dial ever ends.
  private static final int SPARE_TIMEOUTS = 8;

  /// How many lingering connections to one address may stay open only for their watches.
  private static final int MAX_WATCH_CONNECTIONS = 8;

  /// A connection's state in its present role.
  private static final class Row {
    final Role role;

    /// When a spare or lingering connection is closed.
    long expiresNanos;

    /// How often the expiry has been postponed in this role.
    int extensions;

    /// Whether the connection lingers because its node fell silent after the handshake.
    boolean fellSilent;

    Row(Role role, long expiresNanos) {
      this.expiresNanos = expiresNanos;
      this.role = role;
    }
  }

  private final long timeoutNanos;
  private final Predicate<String> wantsStandby;
  private final Map<NodeConnection, Row> rows = new LinkedHashMap<>();

  /// The keys of [#rows] by role, in the order in which they took it. The lists are copied on
  /// write, so that a loop may change roles.
  private final Map<Role, List<NodeConnection>> byRole = new EnumMap<>(Role.class);

  /// The connection in that role, or null. Cached, because every call needs it many times.
  private @Nullable NodeConnection current;

  /// The number of connections whose role times out. It is 0 while the client has a stable leader.
  private int expiringCount;

  /// `wantsStandby` tells whether an idle connection to an address is worth keeping.
  ConnectionTable(long attemptTimeoutNanos, Predicate<String> wantsStandby) {
    this.timeoutNanos = attemptTimeoutNanos;
    this.wantsStandby = wantsStandby;
    for (Role role : Role.values()) {
      byRole.put(role, new CopyOnWriteArrayList<>());
    }
  }

  // ---- queries

  boolean isEmpty() {
    return rows.isEmpty();
  }

  @Nullable NodeConnection current() {
    return current;
  }

  /// Returns the connections in the role, oldest first. The caller must not modify the list.
  List<NodeConnection> all(Role role) {
    return Objects.requireNonNull(byRole.get(role));
  }

  /// Returns the oldest matching connection in the role, or null.
  @Nullable NodeConnection find(Role role, Predicate<NodeConnection> matches) {
    for (NodeConnection link : all(role)) {
      if (matches.test(link)) {
        return link;
      }
    }
    return null;
  }

  @Nullable NodeConnection find(Role role, String address) {
    return find(role, link -> link.address.equals(address));
  }

  boolean is(NodeConnection link, Role role) {
    return all(role).contains(link);
  }

  /// Whether the client left this connection for its silence, and still waits on it.
  boolean mayBeSlowLeader(NodeConnection link) {
    return is(link, Role.LINGERING)
        && rowOf(link).fellSilent
        && rowOf(link).extensions < MAX_LINGER_EXTENSIONS;
  }

  private Row rowOf(NodeConnection link) {
    return Objects.requireNonNull(rows.get(link), "the connection is not in the table");
  }

  // ---- transitions

  void move(NodeConnection link, Role role, long now) {
    Row row = rowOf(link);
    if (!row.role.mayBecome(role)) {
      throw new AssertionError("a " + row.role + " connection must not become " + role);
    }
    remove(link);
    add(link, role, now);
  }

  void add(NodeConnection link, Role role, long now) {
    if (role == Role.CURRENT && current != null) {
      throw new AssertionError("a client must have at most one current connection");
    }
    rows.put(link, new Row(role, now + (role == Role.SPARE ? SPARE_TIMEOUTS : 1) * timeoutNanos));
    all(role).add(link);
    if (role == Role.CURRENT) {
      current = link;
    } else if (role.expires()) {
      expiringCount++;
    }
  }

  /// Stops using the current connection, if any. It lingers if a reply or a watch needs it.
  void leaveCurrent(long now) {
    NodeConnection link = current;
    if (link == null) {
      return;
    }
    if (link.hasUnanswered() || link.watchCount() > 0) {
      move(link, Role.LINGERING, now);
    } else {
      release(link, now);
    }
  }

  /// Stops using the current connection because of its silence. An unfinished dial continues.
  void leaveSilent(NodeConnection link, long now) {
    move(link, link.isDialing() ? Role.SPARE : Role.LINGERING, now);
    rowOf(link).fellSilent = link.isAccepted();
  }

  /// Closes a connection that nothing needs, unless it can serve as its member's standby.
  private void release(NodeConnection link, long now) {
    if (link.isReusable()
        && wantsStandby.test(link.address)
        && find(Role.STANDBY, link.address) == null) {
      move(link, Role.STANDBY, now);
    } else {
      close(link);
    }
  }

  /// Forgets a closed connection. A trial stays until it expires, which spaces out the trials.
  void onClosed(NodeConnection link) {
    if (rows.containsKey(link) && !is(link, Role.TRIAL)) {
      remove(link);
    }
  }

  private void close(NodeConnection link) {
    remove(link);
    link.close();
  }

  private void remove(NodeConnection link) {
    Role role = rowOf(link).role;
    rows.remove(link);
    all(role).remove(link);
    if (role == Role.CURRENT) {
      current = null;
    } else if (role.expires()) {
      expiringCount--;
    }
  }

  void closeIf(Role role, Predicate<NodeConnection> isUseless) {
    for (NodeConnection link : all(role)) {
      if (isUseless.test(link)) {
        close(link);
      }
    }
  }

  void closeAll(Role role) {
    for (NodeConnection link : all(role)) {
      close(link);
    }
  }

  /// Closes the spares that have opened, newest first.
  void closeOpenSpares() {
    List<NodeConnection> spares = all(Role.SPARE);
    for (int i = spares.size() - 1; i >= 0; i--) {
      if (!spares.get(i).isDialing()) {
        close(spares.get(i));
      }
    }
  }

  // ---- expiry

  /// Whether any connection is lingering, a spare or a trial. Lets the usual call skip those.
  boolean hasExpiring() {
    return expiringCount > 0;
  }

  /// Returns nanoseconds until [#expire] has work, or `Long.MAX_VALUE`.
  long untilExpiryNanos(long now) {
    long wait = Long.MAX_VALUE;
    if (hasExpiring()) {
      for (NodeConnection link : rows.keySet()) {
        wait = Math.min(wait, untilExpiryNanos(link, now));
      }
    }
    return wait;
  }

  private long untilExpiryNanos(NodeConnection link, long now) {
    Row row = rowOf(link);
    return switch (row.role) {
      case CURRENT, STANDBY -> Long.MAX_VALUE;
      case SPARE, LINGERING -> row.expiresNanos - now;
      case TRIAL -> link.untilUnresponsiveNanos(now);
    };
  }

  /// Ends the roles that have timed out, and the lingering connections that nothing needs.
  void expire(long now) {
    if (!hasExpiring()) {
      return;
    }
    closeIf(Role.SPARE, link -> untilExpiryNanos(link, now) <= 0);
    closeIf(Role.TRIAL, link -> untilExpiryNanos(link, now) <= 0);
    for (NodeConnection link : all(Role.LINGERING)) {
      if (!keepLingering(link, now)) {
        release(link, now);
      }
    }
  }

  /// Postpones a lingering connection's expiry if it is needed, and returns whether it stays.
  private boolean keepLingering(NodeConnection link, long now) {
    Row row = rowOf(link);
    if (row.expiresNanos - now <= 0 && isWorthWaitingFor(link)) {
      row.extensions++;
      row.expiresNanos = now + timeoutNanos;
    }
    if (isKeptForWatches(link)) {
      row.expiresNanos = now + timeoutNanos;
      return true;
    }
    return link.hasUnanswered() && row.expiresNanos - now > 0;
  }

  private boolean isWorthWaitingFor(NodeConnection link) {
    // A query is not resent while its node answers probes, so only this connection can answer it.
    if (!mayBeSlowLeader(link) && !link.mayAwaitQuery()) {
      return false;
    }
    boolean isWithinLimit = rowOf(link).extensions < MAX_LINGER_EXTENSIONS;
    return link.hasUnanswered(call ->
        switch (call.kind) {
          case COMMAND, QUERY -> !call.isCompleted();
          // These have no deadline that would end the wait.
          case HANDSHAKE, OPEN_SESSION -> !call.isCompleted() && isWithinLimit;
          // RaftClient.close promises to disconnect after one attempt timeout.
          case CLOSE_SESSION -> false;
        });
  }

  /// Whether a lingering connection stays open for its watches. If it closed, they would all read
  /// again, and that load could make the client leave the next connection too. Of the connections
  /// to one address, those with the most watches stay.
  private boolean isKeptForWatches(NodeConnection link) {
    if (link.watchCount() == 0) {
      return false;
    }
    int rivals = 0;
    for (NodeConnection other : all(Role.LINGERING)) {
      if (other != link
          && other.address.equals(link.address)
          && other.watchCount() >= link.watchCount()) {
        rivals++;
      }
    }
    return rivals < MAX_WATCH_CONNECTIONS;
  }
}
