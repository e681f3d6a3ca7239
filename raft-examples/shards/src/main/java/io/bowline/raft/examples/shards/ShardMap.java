package io.bowline.raft.examples.shards;

import io.bowline.raft.model.Codec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// An immutable routing table. It is only a hint for clients, because each shard decides which
/// slots it serves.
///
/// @param hosts addresses by host ID
/// @param shards host IDs by shard ID, which are meaningless under autopilot
/// @param slots assignments by slot number
record ShardMap(
    Map<String, String> hosts, Map<String, List<String>> shards, List<Assignment> slots) {
  static final Codec<ShardMap> CODEC = JsonCodecs.codec(ShardMap.class);
  static final ShardMap EMPTY =
      new ShardMap(
          Map.of(), Map.of(), Collections.nCopies(ShardRequest.SLOTS, new Assignment("", 0, "")));

  /// Where one hash slot is stored. `shard` is its owner, or empty if it has none. `next` is the
  /// shard that it is moving to, or empty if it is not moving. `epoch` increases with each move.
  record Assignment(String shard, long epoch, String next) {}

  /// Returns every host's address, because autopilot moves replicas without updating this map.
  List<String> addressesOf(String shard) {
    return shards.containsKey(shard) ? List.copyOf(hosts.values()) : List.of();
  }

  boolean usesShard(String shard) {
    return slots.stream()
        .anyMatch(place -> place.shard().equals(shard) || place.next().equals(shard));
  }

  ShardMap with(int slot, Assignment place) {
    List<Assignment> next = new ArrayList<>(slots);
    next.set(slot, place);
    return new ShardMap(hosts, shards, next);
  }

  ShardMap withHost(String id, String address) {
    Map<String, String> next = new TreeMap<>(hosts);
    next.put(id, address);
    return new ShardMap(next, shards, slots);
  }

  /// Returns a copy with the shard on the given hosts. An empty list removes the shard.
  ShardMap withShard(String id, List<String> on) {
    Map<String, List<String>> next = new TreeMap<>(shards);
    next.put(id, on);
    next.values().removeIf(List::isEmpty);
    return new ShardMap(hosts, next, slots);
  }
}
