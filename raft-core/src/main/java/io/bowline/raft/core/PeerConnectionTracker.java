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
 * The connections to others: who answers where it is dialled, whose is open, which was reset last.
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

  /** The directory that answers under that id; null if none does. */
  @Nullable ReplicaInfo met(NodeId id) {
    return met.get(id);
  }

  /** Whether the connection to that id has ended, and there is no new one. */
  boolean isLost(NodeId id) {
    return lost.contains(id);
  }

  /** Who is no member any more is not looked after. */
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

  /** Whether that is worth an effect: many of one peer's messages may wait here. */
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
