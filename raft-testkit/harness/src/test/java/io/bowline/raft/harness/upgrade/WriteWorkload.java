package io.bowline.raft.harness.upgrade;

import io.bowline.raft.client.ClientEnvironment;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// A client that writes continuously and fails the simulation if any command does not commit.
final class WriteWorkload {
  private static final long MEAN_PAUSE_NANOS = 40_000_000;

  private final Simulation simulation;
  private final int slot;
  private final Prng random;
  private final RaftClient<Long, Long> client;
  private final Map<Long, Long> acknowledged = new TreeMap<>();
  private long submitted;
  private boolean stopped;

  WriteWorkload(Simulation simulation, SimulatedNetwork network, int slot) {
    this.simulation = simulation;
    this.slot = slot;
    this.random = simulation.random("client");
    ProcessLifetime life = new ProcessLifetime(slot, 1);
    SimulatedClock clock = new SimulatedClock(0, 0);
    NodeEnvironment world =
        new SimulatedEnvironment(
            simulation, life, clock, SimulatedDisk.standalone(random).mount(), random, 0, 0);
    this.client =
        RaftClient.builder()
            .group(Names.GROUP)
            .commands(Codec.int64())
            .replies(Codec.int64())
            .addresses(
                IntStream.range(0, UpgradableMachine.VOTERS).mapToObj(Names::address).toList())
            .transport(network.clientTransport(life))
            .environment(new ClientEnvironmentAdapter(world, random.split("jitter")))
            .timeout(Duration.ofSeconds(30))
            .open();
  }

  /// Submits a command and schedules the next one, until [#stop] is called.
  void write() {
    if (stopped) {
      return;
    }
    long command = ++submitted;
    CompletableFuture<?> _ =
        client.submit(command).thenAccept(outcome -> onOutcome(command, outcome));
    simulation.world(
        simulation.now() + random.exponential(MEAN_PAUSE_NANOS), slot, "writes", this::write);
  }

  private void onOutcome(long command, Outcome<Long> outcome) {
    if (!(outcome instanceof Outcome.Committed<Long> committed)) {
      throw simulation.failure(
          "NO_CALL_FAILS", "command " + command + " did not commit: " + outcome);
    }
    acknowledged.put(committed.index(), command);
  }

  void stop() {
    stopped = true;
  }

  boolean isAllAnswered() {
    return acknowledged.size() == submitted;
  }

  /// Returns the acknowledged commands by log index.
  Map<Long, Long> acknowledged() {
    return acknowledged;
  }

  private record ClientEnvironmentAdapter(NodeEnvironment world, RandomGenerator random)
      implements ClientEnvironment {
    @Override
    public long nanoTime() {
      return world.nanoTime();
    }

    @Override
    public Runnable schedule(long deadlineNanos, Runnable task) {
      return world.schedule(deadlineNanos, () -> executor().execute(task));
    }

    @Override
    public Executor executor() {
      return world.executor(NodeEnvironment.Stage.CALLBACK);
    }
  }
}
