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
 * Tracks which peers are connected, which replica answers under each node ID, and the latest stream
 * reset.
 */
final class PeerConnectionTracker {
  private final Set<Peer> connected = new LinkedHashSet<>();
  private final Map<NodeId, ReplicaInfo> met = new LinkedHashMap<>();
  private final Set<NodeId> lost = new LinkedHashSet<>();
  private @Nullable Peer resetLast;
  private long resetAt;

  void met(NodeId id, @Nullable ReplicaInfo directory) {
    if (directory == null) {
      met.remove(id);
      lost.add(id);

    } else {
      met.put(id, directory);
      lost.remove(id);
    }
  }

  /** Returns the replica that completed a handshake under this node ID, or null. */
  @Nullable ReplicaInfo met(NodeId id) {
    return met.get(id);
  }

  /** Returns whether the connection to the node has closed and not been replaced. */
  boolean isLost(NodeId id) {
    return lost.contains(id);
  }

  /** Discards the connection state of former members. */
  void keepOnly(Predicate<Peer> members, Membership inForce) {
    lost.removeIf(id -> inForce.members().stream().noneMatch(member -> member.id().equals(id)));
    connected.removeIf(members.negate());
  }

  void connected(Peer peer) {
    connected.add(peer);
  }

  boolean isConnected(Peer peer) {
    return connected.contains(peer);
  }

  /**
   * Marks a peer as disconnected. Returns false if this repeats the last reset within {@code pause}
   * nanoseconds, as happens when several bad messages are queued.
   */
  boolean reset(Peer peer, long now, long pause) {
    connected.remove(peer);
    boolean again = peer.equals(resetLast) && now - resetAt < pause;
    if (!again) {
      resetLast = peer;
      resetAt = now;
    }
    return !again;
  }
}
