package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.Set;
import java.util.TreeSet;

/**
 * A node that takes no part until its leader's log begins behind all that it has. The leader's
 * embedder sees to that.
 */
final class LaggingFollowerScenario {
  private static final long LOOK_NANOS = 100_000_000;

  /** The group stands, or has no room: then there will be none. */
  private static final long PATIENCE_NANOS = 10_000_000_000L;

  private final Cluster cluster;
  private final int slot;
  private final boolean isDown;
  private final Runnable back;
  private final long endsAt;

  private LaggingFollowerScenario(Cluster cluster, int slot, boolean isDown, Runnable back) {
    this.cluster = cluster;
    this.slot = slot;
    this.isDown = isDown;
    this.back = back;
    this.endsAt = cluster.simulation().now() + PATIENCE_NANOS;
  }

  /** Whether the group goes on without that node, of which no other one is left behind now. */
  private static boolean isPossible(Cluster cluster, int slot) {
    return cluster.nodes().stream().noneMatch(node -> node.armed().awaitsTransfer())
        && !cluster.protocol().foundings().staysOut(slot)
        && cluster
            .protocol()
            .foundings()
            .isQuorum(other -> other != slot && cluster.node(other).isUp());
  }

  /**
   * Its process is down, if that is possible. Whoever starts it earlier ends that.
   *
   * @param armed arms it for the snapshot that comes
   * @return does nothing: it ends by itself, when there is something to receive
   */
  static Runnable down(Cluster cluster, int slot, Runnable armed) {
    if (isPossible(cluster, slot)) {
      armed.run();
      cluster.crash(slot);
      new LaggingFollowerScenario(cluster, slot, true, () -> cluster.restart(slot)).lookLater();
    }
    return () -> {};
  }

  /** The same, but that it runs and hears nobody; some may still hear it. */
  static Runnable alone(Cluster cluster, int slot, boolean isHeard, Runnable armed) {
    if (isPossible(cluster, slot)) {
      armed.run();
      TreeSet<NodeId> alone = new TreeSet<>(Set.of(cluster.id(slot)));
      Runnable join = new NetworkFault.Partition(alone, !isHeard, true).strike(cluster);
      new LaggingFollowerScenario(cluster, slot, false, join).lookLater();
    }
    return () -> {};
  }

  private void lookLater() {
    Simulation simulation = cluster.simulation();
    simulation.world(simulation.now() + LOOK_NANOS, slot, "is it left behind", this::look);
  }

  private void look() {
    if (cluster.isHealed() || (isDown && cluster.node(slot).isUp())) {
      cluster.disarm(slot);
      return; // somebody else has ended it
    }
    int leader = cluster.leaderSlot();
    long last = cluster.protocol().node(slot).durable().log().last();
    if (leader >= 0 && cluster.protocol().kept().logBegins(leader) > last) {
      back.run();
    } else if (cluster.simulation().now() > endsAt) {
      cluster.disarm(slot);
      back.run();
    } else {
      if (leader >= 0 && !cluster.calm().isQuiet()) {
        cluster.node(leader).moveOn();
      }
      lookLater();
    }
  }
}
