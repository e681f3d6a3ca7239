package io.bowline.raft.client;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The idle links of a client to members that do not lead, one to each at most: whichever of them
 * leads next is asked without connecting and greeting first. Nothing but a greeting is under way on
 * them.
 */
final class StandbyConnections {
  private final Map<String, NodeConnection> links = new LinkedHashMap<>();
  private final RandomGenerator random;
  private final long intervalNanos;
  private long dueNanos;
  private boolean isOver;

  /** Links that are missing are made about once in that interval. */
  StandbyConnections(RandomGenerator random, long intervalNanos, long nowNanos) {
    this.random = random;
    this.intervalNanos = intervalNanos;
    this.dueNanos = nowNanos;
  }

  /** The open link to that address, which is idle no longer; null if there is none. */
  @Nullable NodeConnection take(String address, long nowNanos) {
    putOff(nowNanos); // a leader is looked for: all of its clients are busy with that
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

  /** A link that owes nothing, and is not needed now. */
  void keep(NodeConnection link) {
    if (isOver || link.closed || links.putIfAbsent(link.address, link) != null) {
      link.close();
    }
  }

  void lost(NodeConnection link) {
    links.remove(link.address, link);
  }

  /**
   * If it is time: closes the links to those that are no members, and those that have not been
   * greeted since the last time.
   *
   * @return the members to which links are to be made now
   */
  List<String> missing(List<String> members, String leader, long nowNanos) {
    if (isOver || dueNanos - nowNanos > 0) {
      return List.of();
    }
    putOff(nowNanos);
    closeIf(link -> !link.greeted || !members.contains(link.address));
    return members.stream().filter(one -> !one.equals(leader) && !links.containsKey(one)).toList();
  }

  /** For good. */
  void close() {
    isOver = true;
    closeIf(link -> true);
  }

  /** Clients that have lost a node together do not dial it together. */
  private void putOff(long nowNanos) {
    dueNanos = nowNanos + intervalNanos + random.nextLong(intervalNanos);
  }

  private void closeIf(Predicate<NodeConnection> isUseless) {
    for (NodeConnection link : links.values().stream().filter(isUseless).toList()) {
      links.remove(link.address);
      link.close();
    }
  }
}
