package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.ReplicaState;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Tracks the replica at the other end of each stream, to detect duplicate node IDs (identity.md
/// rule 8).
final class ConnectedReplicas {
  private final NodeId self;
  private final Incarnation own;
  private final Map<GroupLink, ReplicaState> statesByLink = new LinkedHashMap<>();

  ConnectedReplicas(NodeId self, Incarnation own) {
    this.self = self;
    this.own = own;
  }

  ConnectedReplicas copy() {
    ConnectedReplicas copy = new ConnectedReplicas(self, own);
    copy.statesByLink.putAll(statesByLink);
    return copy;
  }

  void onHandshake(GroupLink link, ReplicaState theirs) {
    statesByLink.put(link, theirs);
  }

  void closed(GroupLink link) {
    statesByLink.remove(link);
  }

  boolean isConnected(NodeId id) {
    return statesByLink.keySet().stream().anyMatch(link -> link.peer().equals(id));
  }

  /// Returns the lowest node ID that two replicas share, counting this one, or null.
  @Nullable NodeId duplicateId() {
    Map<NodeId, Incarnation> seen = new LinkedHashMap<>();
    seen.put(self, own);
    NodeId lowest = null;
    for (Map.Entry<GroupLink, ReplicaState> each : statesByLink.entrySet()) {
      NodeId id = each.getKey().peer();
      Incarnation incarnation = each.getValue().incarnation();
      Incarnation other = seen.putIfAbsent(id, incarnation);
      boolean isDuplicate = other != null && !other.equals(incarnation);
      if (isDuplicate && (lowest == null || id.compareTo(lowest) < 0)) {
        lowest = id;
      }
    }
    return lowest;
  }

  /// Describes each replica with this ID: its advertised address, remote address and incarnation.
  List<String> addresses(NodeId id) {
    Set<String> addresses = new LinkedHashSet<>();
    for (Map.Entry<GroupLink, ReplicaState> each : statesByLink.entrySet()) {
      if (each.getKey().peer().equals(id)) {
        ReplicaState state = each.getValue();
        addresses.add(
            state.address() + " from " + each.getKey().remote() + ", " + state.incarnation());
      }
    }
    return List.copyOf(addresses);
  }
}
