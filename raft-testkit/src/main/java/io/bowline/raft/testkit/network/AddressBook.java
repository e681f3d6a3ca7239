package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The addresses of peers that the groups of one node have given to its transport. */
final class AddressBook {
  private final Map<GroupId, Map<NodeId, List<String>>> groups = new LinkedHashMap<>();

  /** Over all groups; asked for with each message. */
  private final Map<NodeId, List<String>> merged = new LinkedHashMap<>();

  void put(GroupId group, Map<NodeId, List<String>> addresses) {
    groups.put(group, new LinkedHashMap<>(addresses));
    merged.clear();
  }

  void remove(GroupId group) {
    groups.remove(group);
    merged.clear();
  }

  boolean wants(GroupId group, NodeId peer) {
    return groups.getOrDefault(group, Map.of()).containsKey(peer);
  }

  /** All places where that node may be tried. */
  List<String> of(NodeId peer) {
    return merged.computeIfAbsent(peer, this::merge);
  }

  private List<String> merge(NodeId peer) {
    return groups.values().stream()
        .flatMap(known -> known.getOrDefault(peer, List.of()).stream())
        .distinct()
        .toList();
  }

  /** Where each peer of that group is tried first. */
  Map<NodeId, String> first(GroupId group) {
    Map<NodeId, String> first = new TreeMap<>();
    groups.getOrDefault(group, Map.of()).forEach((peer, places) -> first.put(peer, places.get(0)));
    return first;
  }
}
