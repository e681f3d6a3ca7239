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

/**
 * Tracks which peers are connected and which replica (data directory) each node ID belongs to. Also
 * remembers the last time that the core closed a peer's streams, to avoid doing so repeatedly.
 */
final class PeerConnectionTracker {
  private final Set<Peer> connected = new LinkedHashSet<>();
  private final Map<NodeId, ReplicaInfo> replicas = new LinkedHashMap<>();
  private final Set<NodeId> lost = new LinkedHashSet<>();
  private @Nullable Peer lastResetPeer;
  private long resetAt;

  void setConnectedReplica(NodeId id, @Nullable ReplicaInfo replica) {
    if (replica == null) {
      replicas.remove(id);
      lost.add(id);
    } else {
      replicas.put(id, replica);
      lost.remove(id);
    }
  }

  /** Returns the replica that completed a handshake under this node ID, or null. */
  @Nullable ReplicaInfo connectedReplica(NodeId id) {
    return replicas.get(id);
  }

  /** Returns whether the connection has closed, or now leads to another incarnation. */
  boolean isLost(Peer peer) {
    ReplicaInfo current = replicas.get(peer.id());
    return lost.contains(peer.id())
        || (current != null && !current.incarnation().equals(peer.incarnation()));
  }

  /** Discards the connection state of former members. */
  void keepOnly(Predicate<Peer> members, Membership effective) {
    lost.removeIf(id -> effective.members().stream().noneMatch(member -> member.id().equals(id)));
    connected.removeIf(members.negate());
  }

  void connected(Peer peer) {
    connected.add(peer);
  }

  boolean isConnected(Peer peer) {
    return connected.contains(peer) && !isLost(peer);
  }

  /**
   * Marks a peer as disconnected, and returns whether the caller should close its streams. Returns
   * false if that was just done, within {@code pause} nanoseconds, as happens when several bad
   * messages from the peer are queued.
   */
  boolean reset(Peer peer, long now, long pause) {
    connected.remove(peer);
    boolean again = peer.equals(lastResetPeer) && now - resetAt < pause;
    if (!again) {
      lastResetPeer = peer;
      resetAt = now;
    }
    return !again;
  }
}
