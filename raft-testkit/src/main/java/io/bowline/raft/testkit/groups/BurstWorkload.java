package io.bowline.raft.testkit.groups;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.List;

/** Writes and reads in bursts, so that each group alternates between busy and quiesced. */
final class BurstWorkload {
  private final MultiGroupCluster world;
  private final Prng random;
  private long calls;
  private boolean stopped;

  BurstWorkload(MultiGroupCluster world) {
    this.world = world;
    this.random = world.simulation.random("callers");
  }

  void begin() {
    if (!stopped) {
      ReferenceGroup group =
          List.copyOf(world.groups.values()).get(random.nextInt(world.groups.size()));
      for (long count = random.logUniform(1, 30), at = 0;
          count > 0;
          count--, at += random.exponential(10_000_000)) {
        world.after(at, "a call", () -> call(group));
      }
      world.after(random.exponential(1_500_000_000L / world.groups.size()), "a burst", this::begin);
    }
  }

  void stop() {
    stopped = true;
  }

  /** Calls a node that believes it is the leader. Reads may also go to any other member. */
  private void call(ReferenceGroup group) {
    List<Integer> leaders = world.leaders(group);
    boolean reads = random.nextInt(3) == 0;
    List<Integer> some = reads && random.nextBoolean() ? group.slots : leaders;
    if (!some.isEmpty() && !group.isGoing) {
      call(group, some.get(random.nextInt(some.size())), reads);
    }
  }

  void call(ReferenceGroup group, int slot, boolean reads) {
    SimulatedHost host = world.hosts.get(slot);
    RaftNode<String, Long> node = host.node(group.id);
    if (node == null) {
      return;
    }
    world.simulation.marks().hitIf(group.rests, MultiGroupCoverage.CALL_TO_A_GROUP_AT_REST);
    long least = group.told() + (reads ? 0 : 1);
    String command = ++calls + " ".repeat((int) random.logUniform(1, 6_000));
    var unused =
        (reads ? node.read("", ReadMode.anyMember()) : node.propose(command))
            .thenAccept(
                outcome -> {
                  if (outcome instanceof Outcome.Committed<Long> done) {
                    group.answered(least, done);
                  }
                });
  }
}
