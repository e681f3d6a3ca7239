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

  /** Creates a pool that opens missing connections every one to two intervals. */
  StandbyConnections(RandomGenerator random, long intervalNanos, long nowNanos) {
    this.random = random;
    this.intervalNanos = intervalNanos;
    this.dueNanos = nowNanos;
  }

  /** Removes and returns the open connection to the address, or null if there is none. */
  @Nullable NodeConnection take(String address, long nowNanos) {
    postponeRefresh(
        nowNanos); // open no standby connections while all clients are searching for the leader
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
   * Keeps a connection without unanswered requests as a standby, or closes it if it is not needed.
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
   * If a refresh is due, closes connections to non-members and those whose handshake is still
   * incomplete.
   *
   * @return the members to connect to now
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

  /** Schedules the next refresh with jitter, so that clients do not all redial a node at once. */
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
