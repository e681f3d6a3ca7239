package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The peer addresses that a node's groups have registered with its transport.
final class AddressBook {
  private final Map<GroupId, Map<NodeId, List<String>>> groups = new LinkedHashMap<>();

  /// Each peer's addresses across all groups, cached because every send needs them.
  private final Map<NodeId, List<String>> merged = new LinkedHashMap<>();

  void put(GroupId group, Map<NodeId, List<String>> addresses) {
    groups.put(group, new LinkedHashMap<>(addresses));
    merged.clear();
  }

  void remove(GroupId group) {
    groups.remove(group);
    merged.clear();
  }

  boolean hasPeer(GroupId group, NodeId peer) {
    return groups.getOrDefault(group, Map.of()).containsKey(peer);
  }

  /// Returns all known addresses of a peer.
  List<String> addressesOf(NodeId peer) {
    return merged.computeIfAbsent(peer, this::merge);
  }

  private List<String> merge(NodeId peer) {
    return groups.values().stream()
        .flatMap(known -> known.getOrDefault(peer, List.of()).stream())
        .distinct()
        .toList();
  }

  /// Returns the first address of each peer in the group.
  Map<NodeId, String> firstAddresses(GroupId group) {
    Map<NodeId, String> first = new TreeMap<>();
    groups
        .getOrDefault(group, Map.of())
        .forEach((peer, candidates) -> first.put(peer, candidates.getFirst()));
    return first;
  }
}
