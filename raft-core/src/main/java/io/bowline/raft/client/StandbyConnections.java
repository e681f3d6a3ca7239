package io.bowline.raft.client;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Holds at most one idle connection to each non-leader member, so that the client can reach a new
 * leader without first connecting and handshaking. These connections carry only the handshake.
 * Owned by the client loop.
 */
final class StandbyConnections {
  private final Map<String, NodeConnection> links = new LinkedHashMap<>();
  private final RandomGenerator random;
  private final long intervalNanos;
  private long dueNanos;
  private boolean closed;

  /**
   * Creates an empty pool. Members without a connection are retried after a random delay of one to
   * two times {@code intervalNanos}.
   */
  StandbyConnections(RandomGenerator random, long intervalNanos, long nowNanos) {
    this.random = random;
    this.intervalNanos = intervalNanos;
    this.dueNanos = nowNanos;
  }

  /** Removes and returns the open connection to the address, or null if there is none. */
  @Nullable NodeConnection take(String address, long nowNanos) {
    // The leader is probably changing. Delay new idle connections, which would add load while
    // every client is looking for the new leader.
    postponeRefresh(nowNanos);
    NodeConnection link = links.remove(address);
    if (link == null || link.open) {
      return link;
    }
    link.close();
    return null;
  }

  boolean holds(NodeConnection link) {
    return links.get(link.address) == link;
  }

  /**
   * Keeps an idle connection for use if its node becomes leader. Closes it instead if the pool is
   * closed or already has a connection to that node.
   */
  void keep(NodeConnection link) {
    if (closed || link.closed || links.putIfAbsent(link.address, link) != null) {
      link.close();
    }
  }

  void remove(NodeConnection link) {
    links.remove(link.address, link);
  }

  /**
   * Runs the pool's periodic maintenance if it is due: closes connections to nodes that are no
   * longer members, and connections that still have not completed their handshake.
   *
   * @return the addresses of the members that the caller should connect to now
   */
  List<String> refreshIfDue(List<String> members, String leader, long nowNanos) {
    if (closed || dueNanos - nowNanos > 0) {
      return List.of();
    }
    postponeRefresh(nowNanos);
    closeIf(link -> !link.handshakeComplete || !members.contains(link.address));
    return members.stream().filter(one -> !one.equals(leader) && !links.containsKey(one)).toList();
  }

  /** Closes all standby connections and accepts no new ones. */
  void close() {
    closed = true;
    closeIf(link -> true);
  }

  /**
   * Schedules the next attempt to open missing connections. The delay is random, so that clients do
   * not all reconnect to a node at once.
   */
  private void postponeRefresh(long nowNanos) {
    dueNanos = nowNanos + intervalNanos + random.nextLong(intervalNanos);
  }

  private void closeIf(Predicate<NodeConnection> isUseless) {
    for (NodeConnection link : links.values().stream().filter(isUseless).toList()) {
      links.remove(link.address);
      link.close();
    }
  }
}
