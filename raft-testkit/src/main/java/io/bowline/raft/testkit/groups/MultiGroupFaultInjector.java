package io.bowline.raft.testkit.groups;

import io.bowline.raft.RaftNode;
import io.bowline.raft.testkit.network.NetworkFaultRates;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.List;
import java.util.function.Consumer;

/**
 * Injects a random temporary fault into the multi-group simulation every 1.5 seconds on average.
 */
final class MultiGroupFaultInjector {
  private static final long SECOND = 1_000_000_000L;

  private final MultiGroupCluster world;
  private final GroupOperator operator;
  private final Prng random;
  private boolean stopped;

  /** Until this time, duplicates of old messages may arrive and wake a quiesced group. */
  long copiesUntil;

  MultiGroupFaultInjector(MultiGroupCluster world, GroupOperator operator) {
    this.operator = operator;
    this.world = world;
    this.random = world.simulation.random("troubles");
  }

  void begin() {
    world.after(
        random.exponential(3 * SECOND / 2),
        "inject fault",
        () -> {
          if (!stopped) {
            strike(
                world.hosts.get(random.nextInt(world.hosts.size())),
                random.logUniform(SECOND / 20, 6 * SECOND));
            begin();
          }
        });
  }

  private void strike(SimulatedHost host, long nanos) {
    switch (random.nextInt(15)) {
      case 0, 1 -> die(host, nanos);
      case 2 -> world.hosts.forEach(each -> die(each, random.nextLong(SECOND)));
      case 3, 4 -> arm(host, nanos);
      case 5 -> host.disk.failForces(1);
      case 6 -> {
        host.disk.full(true);
        world.after(nanos, "free disk space", () -> host.disk.full(false));
      }
      case 7 -> world.hosts.forEach(other -> cut(host, other, nanos));
      case 8 -> cut(host, world.hosts.get(random.nextInt(world.hosts.size())), nanos);
      case 9 -> pause(host, nanos);
      case 10 -> closeOne(host, nanos);
      case 11 -> mishaps();
      case 12 -> operator.destroyOne();
      default -> operator.moveOne();
    }
  }

  /**
   * Crashes a host or cuts its power. A second failure may follow the restart, to lose data that
   * recovery read but did not sync.
   */
  private void die(SimulatedHost host, long nanos) {
    if (random.nextBoolean()) {
      host.powerCut(random.nextBoolean() ? 0 : random.nextDouble());
      world.after(nanos, "starts", host::start);
    } else {
      host.crash();
      world.after(nanos, "starts", host::start);
      if (random.nextBoolean()) {
        world.after(nanos + random.nextLong(SECOND), "crash again", () -> dieUnlessStopped(host));
      }
    }
  }

  private void dieUnlessStopped(SimulatedHost host) {
    if (!stopped) {
      die(host, SECOND / 10);
    }
  }

  /** Schedules a crash during a disk operation. */
  private void arm(SimulatedHost host, long nanos) {
    SimulatedHost.Running running = host.running();
    if (running != null) {
      running.disk.arm((int) random.logUniform(1, 40), () -> die(host, nanos));
    }
  }

  private void cut(SimulatedHost one, SimulatedHost other, long nanos) {
    boolean bothWays = random.nextInt(4) > 0;
    if (one.slot != other.slot) {
      Consumer<Boolean> block =
          more -> {
            world.network.block(one.slot, other.slot, more);
            if (bothWays) {
              world.network.block(other.slot, one.slot, more);
            }
          };
      block.accept(true);
      world.after(nanos, "end partition", () -> block.accept(false));
    }
  }

  private void pause(SimulatedHost host, long nanos) {
    SimulatedHost.Running running = host.running();
    if (running != null) {
      running.life.pauseUntil(world.simulation.now() + nanos);
    }
  }

  private void closeOne(SimulatedHost host, long nanos) {
    List<RaftNode<?, ?>> nodes = List.copyOf(host.nodes().values());
    if (!nodes.isEmpty()) {
      var unused =
          nodes
              .get(random.nextInt(nodes.size()))
              .closeAsync()
              .thenRun(() -> world.after(nanos, "reopen group", host::openGroups));
    }
  }

  private void mishaps() {
    NetworkFaultRates rates = world.network.rates();
    double rate = random.nextBoolean() ? 0 : random.nextDouble() / 10;
    copiesUntil = Long.MAX_VALUE;
    rates.loss = rate;
    rates.duplicates = rate;
    rates.stale = rate;
    rates.resets = rate / 20;
  }

  /** Stops injecting faults. Those still active end within a few seconds. */
  void heal() {
    stopped = true;
    copiesUntil = Math.min(copiesUntil, world.simulation.now() + 60 * SECOND);
    world.network.heal();
    world.network.settings(NetworkSettings.calm());
    for (SimulatedHost host : world.hosts) {
      host.disk.failForces(0);
      host.disk.full(false);
      SimulatedHost.Running running = host.running();
      if (running != null) {
        running.disk.disarm();
      }
    }
  }
}
