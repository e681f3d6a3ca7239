package io.bowline.raft.core;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Tracks which peers are connected and which replica (data directory) each node ID belongs to.
/// Also remembers the last time that the core closed a peer's streams, to avoid doing so
/// repeatedly.
final class PeerConnectionTracker {
  /// When each peer connected, or was last identified again after a loss.
  private final Map<Peer, Long> connectedAt = new LinkedHashMap<>();

  private final Map<NodeId, ReplicaInfo> replicas = new LinkedHashMap<>();
  private final Set<NodeId> lost = new LinkedHashSet<>();
  private @Nullable Peer lastResetPeer;
  private long resetAt;

  void setConnectedReplica(NodeId id, @Nullable ReplicaInfo replica, long now) {
    if (replica == null) {
      replicas.remove(id);
      lost.add(id);
    } else {
      replicas.put(id, replica);
      if (lost.remove(id)) {
        connectedAt.replaceAll((peer, time) -> peer.id().equals(id) ? now : time);
      }
    }
  }

  /// Returns the replica that completed a handshake under this node ID, or null.
  @Nullable ReplicaInfo connectedReplica(NodeId id) {
    return replicas.get(id);
  }

  /// Returns whether the connection has closed, or now leads to another incarnation.
  boolean isLost(Peer peer) {
    ReplicaInfo current = replicas.get(peer.id());
    return lost.contains(peer.id())
        || (current != null && !current.incarnation().equals(peer.incarnation()));
  }

  /// Discards the connection state of former members.
  void keepOnly(Predicate<Peer> members, Membership effective) {
    lost.removeIf(id -> effective.members().stream().noneMatch(member -> member.id().equals(id)));
    connectedAt.keySet().removeIf(members.negate());
  }

  void connected(Peer peer, long now) {
    connectedAt.put(peer, now);
  }

  boolean isConnected(Peer peer) {
    return isConnectedSince(peer, Long.MAX_VALUE);
  }

  /// Returns whether the peer has been connected, without a loss, since the given time.
  boolean isConnectedSince(Peer peer, long time) {
    Long since = connectedAt.get(peer);
    return since != null && since <= time && !isLost(peer);
  }

  /// Marks a peer as disconnected, and returns whether the caller should close its streams. Returns
  /// false if that was just done, within `pause` nanoseconds, as happens when several bad messages
  /// from the peer are queued.
  boolean reset(Peer peer, long now, long pause) {
    connectedAt.remove(peer);
    boolean again = peer.equals(lastResetPeer) && now - resetAt < pause;
    if (!again) {
      lastResetPeer = peer;
      resetAt = now;
    }
    return !again;
  }
}
