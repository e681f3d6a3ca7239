package io.bowline.raft.testkit.groups;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** The hosts and groups of a {@link CorruptionRun}. Every group has a voter on every host. */
final class CorruptionCluster {
  /** A group with its reference model, its checks and its data directory on each host. */
  record Group(GroupId id, ReferenceGroup model, HealingChecks checks, Path directory) {}

  final Simulation simulation;
  final SimulatedNetwork network;
  final boolean sharedLog;
  final boolean durableState;
  final List<CorruptionHost> hosts = new ArrayList<>();
  final List<Group> groups = new ArrayList<>();

  CorruptionCluster(Simulation simulation) {
    this.simulation = simulation;
    Prng random = simulation.random("corruption cluster");
    int size = random.nextInt(5) == 0 ? 5 : 3;
    this.sharedLog = random.nextBoolean();
    this.durableState = random.nextInt(3) == 0;
    NetworkSettings delays =
        new NetworkSettings(
            random.nextBoolean(), 250_000, random.logUniform(250_000, 10_000_000), 16 << 20);
    this.network = new SimulatedNetwork(simulation, delays, size);
    List<Integer> slots = IntStream.range(0, size).boxed().toList();
    int groupCount = random.nextInt(1, sharedLog ? 4 : 3);
    for (int number = 0; number < groupCount; number++) {
      GroupId id = GroupId.of("g" + number);
      groups.add(
          new Group(
              id,
              new ReferenceGroup(simulation, id, slots),
              new HealingChecks(simulation, id, size),
              Path.of("/data", sharedLog ? "host" : id.value())));
    }
    slots.forEach(slot -> hosts.add(new CorruptionHost(this, slot)));
    network.onSend((id, to, message) -> group(id).checks().onSend(to, message));
  }

  Group group(GroupId id) {
    return groups.stream().filter(group -> group.id().equals(id)).findFirst().orElseThrow();
  }

  void after(long nanos, String what, Runnable action) {
    simulation.world(simulation.now() + nanos, -1, what, () -> simulation.run(action));
  }

  SimulationFailure failure(String check, String what) {
    return simulation.failure(check, "corruption run: " + what);
  }
}
