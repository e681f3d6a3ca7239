package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Tracks the links of the open groups, and finds the link for a message. Thread-safe, and never
/// calls the host, so the host may call it while it holds any lock.
final class RouteTable {
  /// Identifies an admitted link. The peer includes the incarnation, so that a replica with a new
  /// data directory never receives the messages for the old one.
  private record Route(GroupId group, Peer peer, boolean dialled, boolean bulk) {}

  private final Map<GroupId, Set<PeerLink>> linksByOpenGroup = new HashMap<>();
  private final Map<Route, PeerLink> routes = new HashMap<>();

  synchronized void openGroup(GroupId group) {
    linksByOpenGroup.putIfAbsent(group, new HashSet<>());
  }

  synchronized boolean isOpen(GroupId group) {
    return linksByOpenGroup.containsKey(group);
  }

  synchronized void closeGroup(GroupId group) {
    Set<PeerLink> links = linksByOpenGroup.remove(group);
    if (links != null) {
      links.forEach(link -> link.connection.close());
    }
  }

  /// Registers a new link. Returns false if its group is not open.
  synchronized boolean add(PeerLink link) {
    Set<PeerLink> links = linksByOpenGroup.get(link.group());
    return links != null && links.add(link);
  }

  synchronized void remove(PeerLink link) {
    routes.values().remove(link);
    Set<PeerLink> links = linksByOpenGroup.get(link.group());
    if (links != null) {
      links.remove(link);
    }
  }

  /// Routes the peer's messages over the link, and closes the link that carried them before.
  synchronized void admit(PeerLink link, Peer peer) {
    // The host admits asynchronously. A link that has closed since must not displace its successor.
    if (link.connection.isOpen()) {
      routes.values().remove(link);
      Route route = new Route(link.group(), peer, link.isDialled(), link.isForEntries());
      PeerLink older = routes.put(route, link);
      if (older != null) {
        older.connection.close();
      }
    }
  }

  /// Returns a link that this host dialled for a request, and one that it accepted for a reply.
  synchronized @Nullable PeerLink linkFor(GroupId group, Peer to, Message message) {
    return routes.get(new Route(group, to, !message.isReply(), message.isBulk()));
  }

  /// Returns the links that are admitted for the replica.
  synchronized List<PeerLink> linksTo(GroupId group, Peer peer) {
    return routes.entrySet().stream()
        .filter(entry -> entry.getKey().group().equals(group) && entry.getKey().peer().equals(peer))
        .map(Map.Entry::getValue)
        .toList();
  }
}
