package io.bowline.raft.testkit.groups;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Three to five simulated hosts with randomly placed groups. The first group has a replica on every
 * host.
 */
final class MultiGroupCluster {
  static final GroupId ALL_HOSTS_GROUP = GroupId.of("g0");

  final Simulation simulation;
  final SimulatedNetwork network;
  final List<SimulatedHost> hosts = new ArrayList<>();
  final Map<GroupId, ReferenceGroup> groups = new TreeMap<>();
  final LeaderBalanceChecks balanceChecks = new LeaderBalanceChecks(this);
  final ReplicaRequestDropper stalled = new ReplicaRequestDropper();

  /** The simulated time, in nanoseconds, at which any group last sent a Raft message. */
  long lastMessageAt;

  /** Null unless the hosts run autopilot. */
  final @Nullable PlacementOperator placement;

  /** Under autopilot there are six hosts, so that a group can move to three entirely new ones. */
  MultiGroupCluster(Simulation simulation, boolean isPlaced) {
    this.simulation = simulation;
    Prng random = simulation.random("many groups");
    int size = isPlaced ? 6 : random.nextInt(3, 6);
    this.network =
        new SimulatedNetwork(
            simulation,
            new NetworkSettings(
                random.nextBoolean(), 250_000, random.logUniform(250_000, 10_000_000), 16 << 20),
            size);
    for (int slot = 0; slot < size; slot++) {

      hosts.add(new SimulatedHost(this, slot));
    }
    for (int number = (int) random.logUniform(3, 20); number >= 0; number--) {
      List<Integer> slots = new ArrayList<>(IntStream.range(0, size).boxed().toList());
      while (!isPlaced && number > 0 && slots.size() > 3) {
        slots.remove(random.nextInt(slots.size()));
      }
      GroupId id = GroupId.of("g" + number);
      groups.put(id, new ReferenceGroup(simulation, id, slots));
    }
    this.placement = isPlaced ? new PlacementOperator(this) : null;
  }

  ReferenceGroup group(GroupId id) {
    return Objects.requireNonNull(groups.get(id));
  }

  /** Returns the indexes of the hosts whose replicas believe that they lead the group. */
  List<Integer> leaders(ReferenceGroup group) {
    return group.slots.stream()
        .filter(
            slot -> {
              RaftNode<?, ?> node = hosts.get(slot).node(group.id);
              return node != null && node.isLeader();
            })
        .toList();
  }

  void after(long nanos, String what, Runnable action) {
    simulation.world(simulation.now() + nanos, -1, what, () -> simulation.run(action));
  }
}
